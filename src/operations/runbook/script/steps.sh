#!/bin/bash
# The part of a runbook that is the same everywhere. All parts must work with bash 3.2 and the tools of macOS.
# shellcheck disable=SC2154,SC2034,SC2164 # the parts share their variables, and "set -e" is on
# The build removes comments like this one. Those that start with two signs are for the reader of the runbook.
## ---- The steps ----

main() {
  begin "$@"
  if ! has_reached installing; then
    step '1. Check the ensemble, rehearse, and ask'
    show_plan
    check_target
    serving=''
    if is_up; then check_running_servers; fi
    ask_to_stop

    step '2. Copy the files of the running servers, and stop all servers'
    if is_up; then
      if has_folders; then copy_all running; fi
      remember_state
    fi
    record stopping
    doing 'stopping the servers'
    stop_servers
    wait_until_stopped

    step '3. Copy the files of every server'
    open_files
    find_folders
    copy_all stopped
    each_folder warn_about_other_files

    step '4. Prepare the data, and ask again'
    prepare_data
    ask 'Install this data on all servers?'
    upload_all
    check_stopped
    each_folder_at_once check_unchanged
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
  if ! has_reached verified; then
    if has_reached started && ! is_up; then
      ask 'The servers have stopped since this script started them. Start them again?'
    fi
    close_files
    start_servers
    record started
    wait_until_started "${SERVERS[@]}"
  fi
  verify
}

## ---- The start and the end of a run ----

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
  umask 077
  if [[ ! -d $WORK ]]; then
    mkdir -p "$WORK"
    ## The copies have all znodes, so keep them out of git.
    echo '*' >"$WORK/.gitignore"
  fi
  if [[ -L $WORK/lock ]] && ! kill -0 "$(readlink "$WORK/lock")" 2>/dev/null; then rm "$WORK/lock"; fi
  ln -s $$ "$WORK/lock" 2>/dev/null || fail "This script is already running. If it is not, remove $WORK/lock."
  trap finish EXIT
  trap 'exit 130' INT TERM HUP
  start_progress
  doing 'checking the access to the servers'
  load_folders
  if has_folders; then each_folder check_folder_is_set; fi
  check_remote
  check_access
  if [[ ${1-} == --cancel ]]; then cancel; fi
  if has_reached verified; then
    echo "This recovery ended on $(<"$WORK/reached-verified"). To recover again, write a new runbook."
  fi
}

finish() {
  local status=$?
  if $is_rehearsing; then (close_files) || true; fi
  stop_progress
  rm -f "$WORK/lock"
  ((status != 0)) || return 0
  if has_reached verified; then
    echo 'Nothing was changed. This script cannot repair a later outage, so run: zkd doctor'
  elif has_reached installing; then
    echo "The recovery is not finished. The old files are in $WORK. To continue, run this script again."
  elif has_reached stopping; then
    echo 'The servers may be stopped, but this script has replaced no data. To continue, run this script again.'
    echo 'To start them as they were, run it with --cancel.'
  else
    echo 'Nothing was changed.'
  fi >&2
}

## ---- Stopping and starting ----

## This is what --cancel has to restore.
remember_state() {
  local count
  doing 'checking which servers are serving'
  count=$(count_serving)
  if [[ -z $serving && $count != 0 && $count != unknown ]]; then
    fail 'A quorum has formed since the check. Run this script again.'
  fi
  if [[ $count != unknown ]]; then echo "$count" >>"$WORK/were-serving"; fi
  list_started >>"$WORK/were-running"
}

wait_until_stopped() {
  wait_for 60 list_running || true
  ## This gives a supervisor or a controller the time to show itself.
  sleep 5
  check_stopped
}

check_stopped() {
  local running
  running=$(list_running)
  [[ -z $running ]] || fail "The servers do not stay stopped: $(join_lines "$running"). Pause whatever starts them."
}

wait_until_started() {
  wait_for 300 list_unstarted "$@" || fail "Not all servers have started. Remove the cause first:$(as_list "$awaited")"
}

list_unstarted() {
  local started server
  started=$(list_started) || exit
  for server; do
    grep -qxF -e "$server" <<<"$started" || explain_unstarted "$server"
  done
}

cancel() {
  local started
  if has_reached installing; then fail 'The installation has begun, so it cannot be cancelled.'; fi
  doing 'starting the servers'
  close_files
  has_reached stopping || fail 'This script has not stopped the servers.'
  if [[ -s $WORK/cancel-risk ]]; then
    cat "$WORK/cancel-risk"
    echo 'To decide which data the servers get, finish the recovery with --choose instead.'
    ask 'Start the servers anyway?'
  fi
  touch "$WORK/were-running" "$WORK/were-serving"
  start_previous_servers
  wait_until_serving "$(sort -n "$WORK/were-serving" | tail -n 1)"
  started=$(list_started)
  rm "$WORK/reached-stopping" "$WORK/were-running" "$WORK/were-serving"
  echo "The recovery is cancelled, and no data was replaced. Started servers: $(join_lines "${started:-none}")."
  show_resumptions
  exit 0
}

## A server that was stopped may have writes that the others have lost, and would drop them when it joins.
## A StatefulSet starts all of its pods anyway.
start_previous_servers() (
  grep -q . "$WORK/were-running" || [[ ${STARTS_ALL-} ]] || exit 0
  previous=()
  for each in "${!SERVERS[@]}"; do
    if grep -qxF -e "${SERVERS[each]}" "$WORK/were-running"; then
      previous+=("${SERVERS[each]}")
    elif [[ -z ${STARTS_ALL-} ]]; then
      unset 'SERVERS[each]'
    fi
  done
  start_servers
  wait_until_started ${previous[@]+"${previous[@]}"}
)

wait_until_serving() {
  ((${1:-0} > 0)) || return 0
  if ! wait_for 30 describe_shortfall "$1"; then
    zkd cluster status "${TARGET[@]}" --timeout 30s >&2 || true
    wait_for 150 describe_shortfall "$1" || fail "The servers have been started, but $awaited. Run: zkd doctor"
  fi
  echo "As many servers are serving as before the stop: $1"
}

describe_shortfall() {
  local count
  count=$(count_serving)
  [[ $count != unknown ]] && ((count >= $1)) && return
  echo "the number of serving servers is $count instead of $1"
}

## ---- The result ----

verify_only() {
  echo 'Somebody has started a server, so nothing more is installed. If the check fails, write a new runbook.'
  close_files
  verify
  exit 0
}

## Only the last of the prepared files has the new epoch, so a server in that epoch has loaded all of them.
verify() {
  local epoch zxids zxid advice
  doing 'waiting until all servers are serving'
  ## The second attempt looks up the ports again, which may be unknown until a server runs.
  zkd cluster wait "${TARGET[@]}" --timeout 1m 2>/dev/null || zkd cluster wait "${TARGET[@]}" --timeout 4m
  epoch=$(sed -n 's/^epoch: \([0-9]*\),.*/\1/p' "$WORK/prepared.txt")
  zxids=$(zkd cluster status "${TARGET[@]}" --timeout 30s --json | sed -n 's/^ *"zxid": "\(0x[0-9a-f]*\)".*/\1/p')
  for zxid in ${zxids:-0}; do
    ((zxid >> 32 >= ${epoch:?})) || fail "A server is at $zxid, so it has not loaded the prepared data of epoch $epoch."
  done
  ## No progress line may come between the commands that you copy.
  doing 'looking up the old files'
  advice=$(advise_on_old_files)
  stop_progress
  if has_reached verified; then
    printf '\nAll servers of %s are serving. This run has changed nothing.\n' "$TARGET_NAME"
  else
    printf '\nDone: all servers of %s serve the recovered data.\n' "$TARGET_NAME"
    echo "The data starts epoch $epoch, and servers refuse clients that have seen a later one, so restart such clients."
    record verified
    show_resumptions
  fi
  printf '\nTo go back to the old data of a SERVER (%s):\n' "${SERVERS[*]}"
  show zkd cluster restore --from-dir "$WORK/stopped/SERVER" "${TARGET[@]}" --runbook back.sh
  printf '%s\n' "$advice"
}

advise_on_old_files() {
  local omitted
  omitted=$(sed -n 's/^to list them: /  /p' "$WORK/prepared.txt")
  if [[ $omitted ]]; then
    printf '\nKeep %s, and the folders *.before-%s on the servers.\n' "$WORK" "$ID"
    printf 'They have writes that the ensemble does not have. To list them:\n%s\n' "$omitted"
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

show_resumptions() { if [[ $RESUMPTIONS ]]; then printf '%s\n' "$RESUMPTIONS"; fi; }
