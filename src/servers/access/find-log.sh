#!/bin/bash
# Runs after find-server.sh. Prints the server's log file or unit, and the host's clock and time zone, as KEY=VALUE.
log='' unit='' journal=''

# Selects the most recently written of these files, unless a log was already found.
choose() {
  [[ $log || $journal ]] && return
  for file; do
    [[ -f $file && ! ${file##*/} =~ (^|[^a-z])(gc|audit|trace)([^a-z]|$) ]] || continue
    if [[ ! $log || $file -nt $log ]]; then log=$file; fi
  done
}

option() { printf '%s\n' "${words[@]}" | sed -n "s/^-D$1=//p" | tail -n 1; }

choose_stdout() {
  choose "$(readlink "$process/fd/1")"
  [[ $log || ! $unit ]] && return
  # A server that was started by hand is in the unit of sshd or cron, but does not write to its journal.
  if [[ $(journalctl --quiet --lines=1 "_SYSTEMD_UNIT=$unit" "_PID=${process#/proc/}" 2>/dev/null) ]]; then journal=$unit; fi
}

find_running_log() {
  local kafka folder opened named
  unit=$(sed -nE 's|.*/([^/]+\.service)$|\1|p' "$process/cgroup" 2>/dev/null | head -n 1)
  kafka=$(option 'kafka\.logs\.dir')
  # Kafka's scripts let the broker write to the same server.log.
  if [[ $kafka ]]; then choose_stdout; fi
  # shellcheck disable=SC2012 # with thousands of clients, a glob could exceed the limit for arguments
  mapfile -t opened < <(ls -l "$process/fd" 2>/dev/null | sed -nE 's|.* -> (/.*\.log)$|\1|p')
  mapfile -t named < <(printf '%s\n' "${opened[@]}" | grep -E '/(zookeeper|server)[^/]*$')
  choose "${named[@]}"
  choose "${opened[@]}"
  choose_stdout
  # The open files of another user's process are hidden.
  [[ -e $process/fd/1 ]] && return
  folder=${kafka:-$(option 'zookeeper\.log\.dir')}
  if [[ $folder == /* ]]; then choose_own "$folder"; fi
}

# Succeeds if the last start in the log on stdin is that of this server. If the log has no start, $1 is the result.
is_own() {
  local start file
  start=$(grep -aE 'Reading configuration from: |(binding|bound) to port ' | tail -n 3)
  [[ $start ]] || { "$1"; return; }
  start=${start##*Reading configuration from: }
  file=${start%%[$'\r\n']*}
  file=${file% (*}
  if [[ $config && $file == /* && -f $file ]]; then
    [[ $file -ef $config ]]
  elif [[ $start == *' to port '* ]]; then
    grep -qE " to port (\S*:)?$port(\s|$)" <<<"$start"
  elif [[ $file == /* && -f $file ]] && has_address "$file"; then
    # The server has failed before it opened its port.
    true
  else
    "$1"
  fi
}

is_only_server() { [[ ${servers[*]} == "$process" ]]; }

# Chooses among the logs in these folders that belong to this server.
choose_own() {
  local own=() shared=() folder file
  for folder; do
    for file in "$folder"/zookeeper*.{log,out}; do
      if tail -c 20000000 "$file" | is_own is_only_server; then own+=("$file"); fi
    done
    file=$folder/server.log
    if [[ -f $file ]] && tail -c 20000000 "$file" | is_own false; then shared+=("$file"); fi
  done
  choose "${own[@]}"
  choose "${shared[@]}"
}

# A server that is down has left its log where the common packages and archives put it.
find_stopped_log() {
  local name folders=(/var/log/{zookeeper*,kafka} {/opt,/usr/local,~}/*{zookeeper,kafka}*/logs)
  if [[ $config ]]; then folders+=("${config%/*}"{,/logs,/../logs}); fi
  if [[ $ZOO_LOG_DIR ]]; then folders+=("$ZOO_LOG_DIR"); fi
  choose_own "${folders[@]}"
  [[ -s $log ]] && return
  for name in $(journalctl --quiet --field=_SYSTEMD_UNIT 2>/dev/null | grep -iE 'zookeeper|^zk' | grep -v exporter); do
    if journalctl --quiet --output=cat --lines=5000 "--unit=$name" | is_own is_only_server; then log='' journal=$name; fi
  done
}

if [[ $process ]]; then
  [[ $missing == in-container ]] || find_running_log
  zone=$(option 'user\.timezone')
  [[ $zone ]] || zone=$(tr '\0' '\n' 2>/dev/null <"$process/environ" | sed -n 's/^TZ=//p')
  if [[ $zone ]]; then export TZ=$zone; fi
elif [[ $data || $state == down ]]; then
  find_stopped_log
fi
[[ $log ]] && echo "log=$log"
[[ $unit ]] && echo "unit=$unit"
[[ $journal ]] && echo "journal=$journal"
if [[ ! $log && $(journalctl --lines=0 2>&1) =~ insufficient\ permissions|not\ seeing\ messages ]]; then echo 'journal denied=yes'; fi
date '+now=%s%nzone=%z'
