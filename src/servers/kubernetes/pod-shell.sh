#!/bin/bash
# Runs sh, and ends all of its commands at the end of stdin. When kubectl is gone, the container runtime closes stdin,
# but neither reads nor closes stdout, so a command that writes to it would wait forever. Here, only `writer` does that.
# Its end sends SIGPIPE to the others, and each is reaped by its parent, which Java as process 1 would not do.
# BusyBox's cat can stall, as it does in the relay.
copy=(dd bs=128k)
type -P dd >/dev/null || copy=(cat)
exec 3> >(exec "${copy[@]}" 2>/dev/null)
writer=$!
{
  "${copy[@]}" 2>/dev/null
  kill "$writer"
} 3>&- | sh >&3 3>&-
exec 3>&-
wait "$writer"
