"""Writes without end, and prints ACK for each acknowledged write: writer.py HOSTS."""
import sys
import time

from kazoo.client import KazooClient

client = KazooClient(sys.argv[1], connection_retry={"max_tries": -1})
client.start()
while True:
    try:
        client.set("/", b"")
        print("ACK", flush=True)
    except Exception:
        pass
    time.sleep(0.02)
