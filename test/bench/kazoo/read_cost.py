"""Reads a znode 20,000 times, 64 at once, and prints the CPU time of a read in microseconds: read_cost.py HOSTS PATH."""
import sys
import time
from collections import deque

from kazoo.client import KazooClient

READS = 20_000


def read_all(client, path, count):
    under_way = deque()
    for _ in range(count):
        under_way.append(client.get_async(path))
        if len(under_way) == 64:
            under_way.popleft().get()
    for one in under_way:
        one.get()


hosts, path = sys.argv[1:]
client = KazooClient(hosts=hosts)
client.start()
read_all(client, path, READS // 10)
before = time.process_time()
read_all(client, path, READS)
print((time.process_time() - before) * 1e6 / READS)
client.stop()
