#!/bin/bash
# shellcheck disable=SC2154 # `each_folder` sets the variables
## ---- Hosts ----

server_shell() { sh -c "${SHELLS[index]} bash"; }
file_shell() { server_shell; }
show_on_server() { printf "  echo %s | %s bash\n" "$(quote "$(show "$@" | sed 's/^ *//')")" "${SHELLS[index]}"; }
quote() { printf "'%s'" "$(printf '%s\n' "$1" | sed "s/'/'\\\\''/g")"; }
check_user() { on_server check_owner; }
stop_servers() { control "$STOP_COMMAND" stop; }
start_servers() { control "$START_COMMAND" start; }
open_files() { :; }
close_files() { :; }
list_started() { list_running; }
is_running() { [[ $(probe) ]]; }
explain_unstarted() { echo "$1 is not running"; }
## The shell that reaches the files does not depend on the server, and zkd has just used it.
rehearse() { :; }

check_access() {
  [[ $STOP_COMMAND && $START_COMMAND ]] || fail 'Set STOP_COMMAND and START_COMMAND at the top of this script.'
}

check_target() {
  local engine='(docker|podman|nerdctl|docker-compose)( (compose|container|-[^ ]+( [^- ][^ ]*)?))*'
  local enters="$engine exec " stops="$engine (stop|kill|down|rm)( |$)"
  sh -nc "$START_COMMAND" || fail 'START_COMMAND is not a valid command.'
  if [[ ${SHELLS[0]} =~ $enters && $STOP_COMMAND =~ $stops ]]; then
    refuse 'STOP_COMMAND stops the container in which --exec-via runs its shell. Stop only the server.'
  fi
  each_folder check_user
}

## A crashed server is stopped too, because its supervisor may restart it. A later check shows whether that has worked.
control() {
  local index server line
  for index in "${!SERVERS[@]}"; do
    server=${SERVERS[index]}
    doing "running the command to $2 $server"
    line=${1//\%h/${HOSTS[index]}}
    line=${line//\%p/${PORTS[index]}}
    line=${line/#ssh /ssh $SSH_OPTIONS }
    if [[ $2 == stop ]]; then
      sh -c "$line" </dev/null || echo "STOP_COMMAND has failed for $server" >&2
    elif [[ -z $(probe) ]]; then
      sh -c "$line" </dev/null || fail "START_COMMAND has failed for $server."
    fi
  done
}

probe() { folder=${LOG_DIRS[index]} on_server print_if_running "${LOCAL_PORTS[index]}" "${CONFIGS[index]}"; }

list_running() {
  local index
  for index in "${!SERVERS[@]}"; do server=${SERVERS[index]} probe || exit; done
}

is_up() {
  local running
  running=$(list_running) || exit
  [[ $running ]]
}

## Runs on a server. It counts as running if its port is open, or if Java has its configuration or one of its logs.
print_if_running() {
  local process name config
  if grep -qsE "^ *[0-9]+: \S+:$(printf %04X "$1") \S+ 0A " /proc/net/tcp /proc/net/tcp6; then
    echo "$server"
    return
  fi
  for process in /proc/[0-9]*; do
    read -r name 2>/dev/null <"$process/comm" || continue
    [[ $name == java ]] || continue
    config=$(tr '\0' '\n' <"$process/cmdline" | tail -n 1) || continue
    if [[ $config -ef $2 || $(ls -l "$process/fd" 2>&1) == *"$(real_path)/"* ]]; then echo "$server"; fi
  done
}

## Runs on a server.
check_owner() {
  [[ -d $folder ]] || fail "$server has no folder $folder. Mount its disk, or create it for ZooKeeper's user."
  [[ $EUID == 0 || -O $folder/version-2 || (-O $folder && ! -e $folder/version-2) ]] && return
  fail "The shell on $server must run as root or as the owner of $folder. Write a runbook with another --exec-via."
}
