#!/bin/bash
# Connects stdin and stdout to a port. Arguments: the port, and then the hosts to try. An empty host is this machine.
# Java is often process 1 of the container, and never reaps orphans. So this script waits for all of its children.
port=$1
shift
for host; do
  exec 3<>"/dev/tcp/${host:-$HOSTNAME}/$port" && break
done
[[ -e /dev/fd/3 ]] || exit 1
# BusyBox's cat uses sendfile, which keeps a response from its reader while it waits for more.
copy=(dd bs=128k)
type -P dd >/dev/null || copy=(cat)
"${copy[@]}" <&3 2>/dev/null &
reader=$!
"${copy[@]}" <&0 >&3 2>/dev/null &
wait -n
status=$?
# bash cannot close half of a socket. After the end of stdin, the server has a second to finish its response.
if kill -0 "$reader" 2>/dev/null; then
  sleep 1 &
  wait -n
fi
mapfile -t children < <(jobs -pr)
kill "${children[@]}" 2>/dev/null
wait
# The program also fails if the server resets the connection.
if ((status != 0)) && [[ $(echo test | "${copy[@]}" 2>/dev/null) != test ]]; then
  echo "${copy[0]} is missing or does not work" >&2
  exit 2
fi
