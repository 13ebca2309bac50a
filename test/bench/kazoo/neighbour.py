"""Another client of the server: neighbour.py HOSTS.

Writes every 10 ms. For each line on stdin, it prints the 99th percentile of its writes since the previous line, in ms.
"""
import select
import sys
import time

from kazoo.client import KazooClient

client = KazooClient(sys.argv[1])
client.start()
client.ensure_path("/neighbour")
durations = []
while True:
    started = time.perf_counter()
    client.set("/neighbour", b"")
    durations.append(time.perf_counter() - started)
    if not select.select([sys.stdin], [], [], 0.01)[0]:
        continue
    if not sys.stdin.readline():
        break
    print(1000 * sorted(durations)[int(0.99 * len(durations))], flush=True)
    durations.clear()
client.stop()
