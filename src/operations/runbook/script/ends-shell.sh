#!/bin/bash
# Prints "yes" if the process $0 is what keeps its container running. It is then the first process, or runs in the
# foreground of a chain of shells and minimal init programs that starts with the first process.
read_process() {
  local stat
  stat=$(<"/proc/$1/stat") || exit
  read -r _ parent _ session _ <<<"${stat##*) }"
}

process=$0
read_process "$process"
# A daemon is in the session of the shell that has started it and has gone.
own_session=$session chain=" $process "
while ((process > 1)); do
  read_process "$process"
  process=$parent chain+="$parent "
  IFS= read -r -d '' program 2>/dev/null <"/proc/$process/cmdline" || exit
  [[ ${program##*/} =~ ^(bash|sh|dash|ash|su|runuser|tini.*|docker-init|podman-init|dumb-init|catatonit)$ ]] || exit
done
if [[ $0 == 1 || $chain == *" $own_session "* ]]; then echo yes; fi
