#!/bin/bash
# Sets `servers` to the folders in /proc of the ZooKeeper servers. $0 is the client port of the right one, or 0.
servers=()
for process in /proc/[0-9]*; do
  mapfile -d '' words 2>/dev/null <"$process/cmdline" || continue
  [[ ${words[0]} == *java ]] || continue
  [[ " ${words[*]} " =~ \ org\.apache\.(zookeeper\.server\.[A-Za-z.]*Main|pulsar\.zookeeper\.[A-Za-z]*Starter)\  ]] || continue
  servers+=("$process")
done
running=${#servers[@]}
# Listening sockets have the state 0A. The tenth column is the inode.
sockets=$(sed -nE "s/^ *[0-9]+: \S+:$(printf %04X "$0") \S+ 0A( +\S+){5} +([0-9]+) .*/socket:[\2]/p" /proc/net/tcp{,6} 2>/dev/null)
if ((running > 1)); then
  listening=()
  for process in "${servers[@]}"; do
    # shellcheck disable=SC2010 # with thousands of clients, a glob could exceed the limit for arguments
    if [[ $sockets ]] && ls -l "$process/fd" 2>/dev/null | grep -qF "$sockets"; then listening+=("$process"); fi
  done
  servers=("${listening[@]}")
elif [[ $0 != 0 && ! $sockets && -r /proc/net/tcp ]]; then
  # The server is down, so a running process is another server.
  servers=()
fi
