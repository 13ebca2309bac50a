#!/bin/bash
# Prints a machine's addresses and connections, and how it resolves each host in the arguments.
for host; do
  {
    found=$(timeout 3 getent ahosts -- "$host")
    # Only these two statuses are responses. 2 means that the name does not resolve.
    case $? in 0 | 2) echo "host $host $(cut -d ' ' -f 1 <<<"$found" | tr '\n' ' ')" ;; esac
  } 2>/dev/null &
done
wait
sed -nE '/-- /h; /32 host LOCAL/{g; s/.*-- /address /p}' /proc/net/fib_trie 2>/dev/null
sed -E 's/ .*//; s/..../:&/g; s/^:/address /' /proc/net/if_inet6 2>/dev/null
# Established connections have the state 01.
sed -nE 's/^ *[0-9]+: (\S+) (\S+) 01 .*/connection \1 \2/p' /proc/net/tcp{,6} 2>/dev/null
