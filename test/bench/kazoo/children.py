"""Lists the children of a znode and reads them, as a script does it: children.py HOSTS PATH"""
import sys

from kazoo.client import KazooClient

hosts, path = sys.argv[1:]
client = KazooClient(hosts=hosts)
client.start()
try:
    reads = {name: client.get_async(f"{path}/{name}") for name in client.get_children(path)}
    for name, read in reads.items():
        data, stat = read.get()
        print(name, stat.ephemeralOwner, data)
finally:
    client.stop()
    client.close()
