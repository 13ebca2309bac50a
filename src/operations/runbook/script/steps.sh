#!/bin/bash
# The part of a runbook that is the same everywhere. It must work with bash 3.2 and the tools of macOS.
# shellcheck disable=SC2154,SC2164,SC2231 # `each_folder` sets variables, "set -e" is on, and $parts is a pattern
# The build removes comments like this one. Those that start with two signs are for the reader of the runbook.
## ---- The steps ----

main() {
  begin "$@"
  if ! has_reached installing; then
    step '1. Check the ensemble, and ask'
    check_target
    if is_up; then
      check_with_zkd
      each_folder warn_if_full
    fi
    ask "Stop all servers of $TARGET_NAME?"

    step '2. Copy the files of the running servers, and stop all servers'
    if is_up; then copy_all running; fi
    list_running >>"$WORK/were-running"
    record stopping
    stop_servers
    wait_until_stopped

    step '3. Copy the files of every server'
    open_files
    copy_all stopped
    each_folder warn_about_other_files

    step '4. Prepare the data, and ask again'
    prepare_data
    ask 'Install this data on all servers?'
    each_folder upload
    each_folder check_upload
    check_stopped
    each_folder check_unchanged
    record installing
  fi
  if ! has_reached installed; then
    step '5. Set the old files aside, and install the data'
    ## A server that somebody has started meanwhile may have new writes, so its files must stay.
    if is_up; then verify_only; fi
    open_files
    check_stopped
    each_folder check_unchanged
    each_folder install_data
    check_stopped
    record installed
  fi
  step '6. Start the servers, and verify the quorum and the data'
  if ! has_reached started; then
    close_files
    start_servers
    record started
  elif ! has_reached verified && ! is_up; then
    ask 'The servers have stopped since this script started them. Start them again?'
    start_servers
  fi
  verify
}

## ---- The details of the steps ----

begin() {
  [[ -z ${ZKD_DRY_RUN-} ]] || fail 'ZKD_DRY_RUN is set, but this script has no dry run.'
  unset ZKD_CLUSTER ZKD_QUIET ZKD_FROM_DIR ZKD_FROM_VOLUME
  case "$#:${1-}" in
    0: | 1:--cancel) ;;
    2:--choose) CHOICE=$2 ;;
    *) fail "Usage: bash $0 [--choose COPY | --cancel]" ;;
  esac
  [[ $0 == /* ]] && SCRIPT=$0 || SCRIPT=$PWD/$0
  cd "$BASE"
  each_folder check_folder_is_set
  check_access
  umask 077
  mkdir -p "$WORK"
  if [[ -L $WORK/lock ]] && ! kill -0 "$(readlink "$WORK/lock")" 2>/dev/null; then rm "$WORK/lock"; fi
  ln -s $$ "$WORK/lock" 2>/dev/null || fail "This script is already running. If it is not, remove $WORK/lock."
  trap finish EXIT
  trap 'exit 130' INT TERM HUP
  if [[ ${1-} == --cancel ]]; then cancel; fi
  if has_reached verified; then
    echo "This recovery ended on $(<"$WORK/reached-verified"). To recover again, write a new runbook."
  fi
}

finish() {
  local status=$?
  rm -f "$WORK/lock"
  ((status != 0)) || return 0
  if has_reached verified; then
    echo 'Nothing was changed. This script cannot repair a later outage, so run zkd doctor.'
  elif has_reached installing; then
    echo "The recovery is not finished. The old files are in $WORK. To continue, run this script again."
  elif has_reached stopping; then
    echo 'The servers may be stopped, but their data is unchanged. To continue, run this script again.'
    echo 'To start them as they were, run it with --cancel.'
  else
    echo 'Nothing was changed.'
  fi >&2
}

cancel() {
  if has_reached installing; then fail 'The installation has begun, so it cannot be cancelled.'; fi
  has_reached stopping || fail 'This script has not stopped the servers.'
  close_files
  start_previous_servers
  rm "$WORK/reached-stopping" "$WORK/were-running"
  echo 'The servers that were running have been started with their own data.'
  exit 0
}

## A server that was stopped may have writes that the others have lost, and would drop them when it joins.
## A StatefulSet starts all of its pods anyway.
start_previous_servers() (
  grep -q . "$WORK/were-running" || exit 0
  for each in "${!SERVERS[@]}"; do
    grep -qxF -e "${SERVERS[each]}" -e "/${SERVERS[each]}" "$WORK/were-running" || unset 'SERVERS[each]'
  done
  start_servers
)

## zkd repeats its checks, above all that stopping destroys no data. It exits with 10 if no rescue is needed.
check_with_zkd() {
  local status=0 output
  output=$(zkd cluster "${REQUEST[@]}" "${TARGET[@]}" --runbook /dev/null --dry-run 2>&1) || status=$?
  sed -e '\|^/dev/null|d' -e '/^Dry run/d' -e 's/^Error: //' <<<"$output"
  if ((status == 10)); then
    if has_reached stopping; then cancel; fi
    exit 0
  fi
  ((status == 0)) || exit "$status"
}

## The copies of an earlier run still count, because a server may have lost data since.
copy_all() {
  if [[ -d $WORK/$1 ]]; then mv "$WORK/$1" "$WORK/earlier-$1-$(date +%s)"; fi
  each_folder "copy_$1"
}

warn_if_full() {
  local free
  free=$(call server_shell free_kib </dev/null 2>/dev/null) || return 0
  [[ $free =~ ^[0-9]+$ ]] && ((free < 65536)) || return 0
  echo "Warning: $folder on $server has only $free KiB free. Make room now, or step 4 fails with all servers stopped."
}

copy_running() {
  local real
  if real=$(call server_shell real_path </dev/null 2>/dev/null); then
    check_volume "$real"
    (download server_shell "$WORK/running/$server/$kind") && return
    ## A server in a crash loop may have exited meanwhile. Any other failure ends the script.
    if call server_shell real_path </dev/null >/dev/null 2>&1; then exit 1; fi
  fi
  echo "$server is not running, so $folder is copied in the next step"
}

wait_until_stopped() {
  local deadline=$((SECONDS + 60))
  while [[ $(list_running) ]] && ((SECONDS < deadline)); do sleep 1; done
  ## This gives a supervisor or a controller the time to show itself.
  sleep 5
  check_stopped
}

check_stopped() {
  local running
  running=$(list_running)
  [[ -z $running ]] || fail "The servers do not stay stopped: ${running//$'\n'/, }. Pause whatever starts them."
}

copy_stopped() {
  download file_shell "$WORK/stopped/$server/$kind"
  local actual
  actual=$(on_server list_current)
  [[ $actual == "$(list_old)" ]] || fail "The copy of $folder on $server differs from the original."
}

## The folders of a server that zkd could not read are only assumed, or were entered by hand.
warn_about_other_files() {
  local other
  [[ $kind == data && ${VOLUMES[0]} != / ]] || return 0
  on_server find_other_files "${LOG_DIRS[index]}" "${VOLUMES[@]}" | while read -r other; do
    echo "Warning: $server also has snapshots or logs in $other. If it uses them, correct DATA_DIRS and LOG_DIRS."
  done
}

## Copies one version-2 to this machine.
download() {
  rm -rf "$WORK/partial"
  mkdir -p "$WORK/partial" "${2%/*}/data" "${2%/*}/datalog"
  call "$1" pack </dev/null | gzip -dcf | (cd "$WORK/partial" && tar -xof - && cat >/dev/null) ||
    fail "Cannot copy $folder of $server."
  mv "$WORK/partial" "$2/version-2" || exit
  if [[ $kind == data ]]; then copy_myid "$@"; fi
  echo "Copied $folder of $server"
}

## The id shows zkd whether the server is an observer.
copy_myid() {
  local id
  id=$(call "$1" print_myid </dev/null 2>/dev/null) || id=''
  id=${id:-${IDS[index]}}
  if [[ $id && $id != none ]]; then echo "$id" >"$2/myid"; fi
}

prepare_data() (
  cd "$WORK"
  rm -rf prepared
  options=(--data-dir prepared/data --data-log-dir prepared/datalog)
  seen=''
  for copy in stopped/* running/* earlier-*/*; do
    [[ -d $copy ]] || continue
    content="<$(checksums "$copy"/*/version-2)>"
    if [[ $copy == stopped/* || $seen != *"$content"* ]]; then options+=("$COPIES_FLAG" "$copy"); fi
    seen+=$content
  done
  if [[ $CHOICE ]]; then options+=(--choose "$CHOICE"); fi
  zkd cluster "${UNPACK[@]}" "${options[@]}" | tee prepared.txt
)

## Puts the data next to version-2, where no server reads it yet.
upload() {
  local file
  on_server create_staging "$(list_new | awk '{ bytes += $2 } END { printf "%.0f", bytes / 1024 }')"
  if [[ $kind == data ]]; then on_server ensure_myid "${IDS[index]}"; fi
  for file in "$WORK"/prepared/$parts/version-2/*; do call file_shell receive "${file##*/}" <"$file"; done
}

check_upload() {
  [[ $(on_server list_staged) == "$(list_new)" ]] || fail "The data has not arrived intact in $folder on $server."
}

check_unchanged() {
  local actual
  actual=$(on_server list_current)
  [[ -z $actual || $actual == "$(list_old)" || $actual == "$(list_new)" ]] && return
  has_reached installing || fail "$server has run since its files were copied."
  close_files
  fail "$server has run since its files were copied, and may have new writes. Start all servers, and run zkd doctor."
}

install_data() {
  on_server swap
  [[ $(on_server list_current) == "$(list_new)" ]] || fail "$folder on $server does not have the prepared data."
  echo "Installed $folder on $server"
}

verify_only() {
  echo 'Somebody has started a server, so nothing more is installed. If the check fails, write a new runbook.'
  close_files
  verify
  exit 0
}

## Only the last of the prepared files has the new epoch, so a server in that epoch has loaded all of them.
verify() {
  local epoch zxids zxid
  ## The second attempt looks up the ports again, which may be unknown until a server runs.
  zkd cluster wait "${TARGET[@]}" --timeout 1m 2>/dev/null || zkd cluster wait "${TARGET[@]}" --timeout 4m
  epoch=$(sed -n 's/^epoch: \([0-9]*\),.*/\1/p' "$WORK/prepared.txt")
  zxids=$(zkd cluster status "${TARGET[@]}" --timeout 30s --json | sed -n 's/^ *"zxid": "\(0x[0-9a-f]*\)".*/\1/p')
  for zxid in ${zxids:-0}; do
    ((zxid >> 32 >= ${epoch:?})) || fail "A server is at $zxid, so it has not loaded the prepared data of epoch $epoch."
  done
  if has_reached verified; then
    printf '\nAll servers of %s are serving. This run has changed nothing.\n' "$TARGET_NAME"
  else
    printf '\nDone: all servers of %s serve the recovered data. Resume whatever you have paused.\n' "$TARGET_NAME"
    echo "The data starts epoch $epoch, and servers refuse clients that have seen a later one, so restart such clients."
    record verified
  fi
  printf '\nTo go back to the old data of a SERVER (%s):\n' "${SERVERS[*]}"
  show zkd cluster restore --from-dir "$WORK/stopped/SERVER" "${TARGET[@]}" --runbook back.sh
  advise_on_old_files
}

advise_on_old_files() {
  local omitted
  omitted=$(awk '/^to list them: / { print previous; print } { previous = $0 }' "$WORK/prepared.txt")
  if [[ $omitted ]]; then
    printf '\nKeep %s, and the folders *.before-%s on the servers.\n' "$WORK" "$ID"
    printf 'They have writes that the ensemble does not have:\n%s\n' "$omitted"
  else
    printf '\nTo remove the old files when you no longer need them:\n'
    each_folder show_removal
    show rm -r "$SCRIPT" "$WORK"
  fi
}

show_removal() {
  local real
  real=$(call server_shell real_path </dev/null) || real=$folder/version-2
  show_on_server rm -rf "$real.before-$ID"
}

## ---- Utilities ----

zkd() { "${ZKD[@]}" "$@" </dev/null; }
step() { printf '\n== %s\n' "$1"; }
show() { printf ' %s\n' "$(printf ' %q' "$@")"; }
record() { date >"$WORK/reached-$1"; }
has_reached() { [[ -e $WORK/reached-$1 ]]; }
list_old() { checksums "$WORK/stopped/$server/$kind/version-2"; }
# shellcheck disable=SC2086 # $parts is a pattern
list_new() { checksums "$WORK"/prepared/$parts/version-2; }
on_server() { call file_shell "$@" </dev/null; }

ask() {
  local answer=''
  printf '\n%s Type "yes" to continue: ' "$1"
  read -r answer || true
  [[ -t 0 ]] || echo
  [[ $answer == yes ]] || fail 'The answer was not "yes".'
}

check_folder_is_set() {
  [[ $folder == /* ]] || fail "Set the absolute paths for $server in DATA_DIRS and LOG_DIRS at the top of this script."
  check_volume "$folder"
}

check_volume() {
  local volume
  for volume in "${VOLUMES[@]}"; do [[ $1/ == "${volume%/}"/* ]] && return; done
  fail "$1 on $server is not on a persistent volume, so stopping the server could destroy it."
}

## Runs a function for the dataDir of each server, and for its dataLogDir if that is another folder.
each_folder() {
  local index server
  for index in "${!SERVERS[@]}"; do
    server=${SERVERS[index]}
    if [[ ${DATA_DIRS[index]} == "${LOG_DIRS[index]}" ]]; then
      folder=${DATA_DIRS[index]} kind=data parts='*' "$1"
    else
      folder=${LOG_DIRS[index]} kind=datalog parts=datalog "$1"
      folder=${DATA_DIRS[index]} kind=data parts=data "$1"
    fi
  done
}

## Runs a function in the shell $1 of the current server. The marker separates its output from that of a login script.
call() {
  local line
  {
    declare -f fail checksums real_path free_kib give_to_owner "$2"
    printf 'set -euo pipefail; ID=%q server=%q folder=%q\n' "$ID" "$server" "${folder-}"
    printf '{ echo; echo zkd-output;%s; exit; }\n' "$(printf ' %q' "${@:2}")"
    cat
  } | "$1" | {
    while read -r line && [[ $line != zkd-output ]]; do :; done
    [[ $line == zkd-output ]] || fail "Cannot run bash on $server."
    cat
  }
}
