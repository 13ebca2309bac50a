#!/bin/bash
# Prints "yes" if the process $0 keeps its container running. That is assumed if it descends from the container's
# command, unless a supervisor or an idle program is among its ancestors.
read_process() {
  local stat
  stat=$(<"/proc/$1/stat") || exit
  name=${stat#*(}
  name=${name%)*}
  read -r _ parent _ session _ <<<"${stat##*) }"
}

# An init program also adopts daemons, but its command is its first child.
find_command_of_init() {
  local folder
  for folder in /proc/[0-9]*; do
    (read_process "${folder#/proc/}" && ((parent == 1)) && echo "${folder#/proc/}") 2>/dev/null
  done | sort -n | head -n 1
}

process=$0 child=''
read_process "$process"
own_session=$session
while ((process > 1)); do
  child=$process process=$parent
  ((process > 0)) || exit
  read_process "$process"
  [[ $name =~ ^(systemd|init|supervisord|s6-.*|runsv.*|monit|sshd|tail|sleep)$ ]] && exit
done
if [[ $name =~ ^(tini.*|docker-init|podman-init|dumb-init|catatonit)$ ]]; then
  [[ $child == "$(find_command_of_init)" ]] && echo yes
else
  # Any other session comes from a login or an exec.
  [[ $0 == 1 || $own_session == 1 ]] && echo yes
fi
