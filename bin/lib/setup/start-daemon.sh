#!/bin/bash
# start-daemon.sh <command>...: runs the command without the file descriptors that the set-up has inherited, which Node
# cannot close. The daemon outlives the set-up, and would keep the caller's locks and pipes open.
for fd in /proc/self/fd/*; do
  fd=${fd##*/}
  if ((fd > 2)); then eval "exec $fd>&-"; fi
done
exec "$@"
