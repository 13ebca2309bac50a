#!/bin/bash
# Runs after find-server.sh. Prints the server's log file, and the host's clock and time zone, as KEY=VALUE.
shopt -s nullglob
log=''

# Selects the most recently written of these files, unless a log was already found.
choose() {
  [[ $log ]] && return
  for file; do
    [[ -f $file && ! ${file##*/} =~ (^|[^a-z])(gc|audit|trace)([^a-z]|$) ]] || continue
    if [[ ! $log || $file -nt $log ]]; then log=$file; fi
  done
}

if ((${#servers[@]} == 1)); then
  process=${servers[0]}
  mapfile -d '' words <"$process/cmdline"
  option() { printf '%s\n' "${words[@]}" | sed -n "s/^-D$1=//p" | tail -n 1; }
  if [[ -r $process/fd ]]; then
    mapfile -t opened < <(readlink "$process"/fd/* | grep '^/.*\.log$')
    mapfile -t named < <(printf '%s\n' "${opened[@]}" | grep -E '/(zookeeper|server)[^/]*$')
    choose "${named[@]}"
    choose "${opened[@]}"
    choose "$(readlink "$process/fd/1")"
  else
    # The open files of another user's process are hidden.
    folder=$(option 'zookeeper\.log\.dir')
    if [[ $folder == /* ]]; then choose "$folder"/zookeeper*.{log,out}; fi
  fi
  zone=$(option 'user\.timezone')
  [[ $zone ]] || zone=$(tr '\0' '\n' 2>/dev/null <"$process/environ" | sed -n 's/^TZ=//p')
  if [[ $zone ]]; then export TZ=$zone; fi
  sed -nE 's|.*/([^/]+\.service)$|unit=\1|p' "$process/cgroup" 2>/dev/null
  echo 'process=found'
elif ((running == 0)); then
  # A server that is down has left its log where the common packages and archives put it.
  for folder in "$ZOO_LOG_DIR" /var/log/zookeeper {/opt,/usr/local,~}/*zookeeper*/logs; do
    if [[ $folder ]]; then usual+=("$folder"/zookeeper*.{log,out}); fi
  done
  choose "${usual[@]}"
fi
[[ $log ]] && echo "log=$log"
date '+now=%s%nzone=%z'
