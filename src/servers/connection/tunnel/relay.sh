#!/bin/bash
# Connects stdin and stdout to a port. Arguments: the port, and then the hosts to try. An empty host is this machine.
# Java is often process 1 of the container, and never reaps orphans. So this script waits for all of its children.
port=$1
shift
for host; do
  exec 3<>"/dev/tcp/${host:-$HOSTNAME}/$port" && break
done
[[ -e /dev/fd/3 ]] || exit 1
cat <&3 &
reader=$!
cat <&0 >&3 &
wait -n
# bash cannot close half of a socket. After the end of stdin, the server has a second to finish its response.
if kill -0 "$reader" 2>/dev/null; then
  sleep 1 &
  wait -n
fi
mapfile -t children < <(jobs -pr)
kill "${children[@]}" 2>/dev/null
wait
