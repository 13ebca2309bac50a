#!/bin/bash
# shellcheck disable=SC2153,SC2154,SC2034 # the variables are shared with the other parts
## ---- Kubernetes ----

run_kubectl() {
  if [[ $KUBERC_TEXT ]]; then
    KUBERC='' "${KUBECTL[@]}" --kuberc="$WORK/kuberc" "$@"
  else
    KUBERC=off "${KUBECTL[@]}" "$@"
  fi
}

kube() { run_kubectl "$@" </dev/null; }
read_field() { kube get statefulset "$STATEFULSET" --output="jsonpath={$1}"; }
server_shell() { run_kubectl exec --stdin "$server" --container="$CONTAINER" -- bash; }
file_shell() { run_kubectl exec --stdin "$server-recovery" --container=files -- bash; }
show_on_server() { show "${KUBECTL[@]}" exec "$server" --container="$CONTAINER" -- "$@"; }
read_pod() { kube get pod "$1" --ignore-not-found --output="jsonpath=$2"; }
list_pods() { kube get pod "$@" --ignore-not-found --output=name; }
is_running() { [[ $(read_pod "$server" "{.status.containerStatuses[?(@.name=='$CONTAINER')].state.running}") ]]; }

write_kuberc() {
  [[ $KUBERC_TEXT ]] || return 0
  printf '%s\n' "$KUBERC_TEXT" >"$WORK/kuberc"
}

check_access() {
  local uid
  write_kuberc
  uid=$(read_field .metadata.uid)
  [[ $uid == "$STATEFULSET_UID" ]] || fail "$STATEFULSET is not the StatefulSet for which this script was written."
}

check_target() {
  check_permissions
  read_set
  if ((first_ordinal != FIRST_ORDINAL)) && { [[ $stored_record ]] || has_reached stopping; }; then
    start_servers
    read_set
  fi
  ## The stop requires the StatefulSet that this step has checked and rehearsed.
  checked_generation=$generation
  ((first_ordinal == FIRST_ORDINAL)) ||
    fail "spec.ordinals.start of $STATEFULSET is now $first_ordinal. Write a new runbook."
  ((replica_count == 0 || replica_count == REPLICAS)) ||
    fail "$STATEFULSET now has $replica_count replicas. Write a new runbook."
  ## A run that was killed may have left its helpers.
  close_files
  server=${SERVERS[0]} create_pod helper_pod --dry-run=server ||
    warn 'the helper pods are rejected. Continue only if stopping the servers will remove the cause.'
  [[ $POLICY == OrderedReady ]] && ((REPLICAS > 1)) || return 0
  if can_shift; then
    echo 'With OrderedReady, a pod that is not ready holds back the later ones, so this script starts the last first.'
  else
    warn "with OrderedReady, a pod that is not ready holds back the later ones.
This script cannot set spec.ordinals here, so if a pod does not become ready, the stop cannot be cancelled."
  fi
}

check_permissions() {
  local helper=${SERVERS[0]}-recovery request missing=''
  for request in "patch statefulsets.apps/$STATEFULSET" 'list persistentvolumeclaims' 'create pods' \
    "delete pods/$helper" "delete pods/${SERVERS[0]}" "create pods/$helper --subresource=exec"; do
    # shellcheck disable=SC2086 # a request has several words
    if [[ $(kube auth can-i $request 2>/dev/null) == no* ]]; then missing+=$'\n'$request; fi
  done
  [[ -z $missing ]] || refuse "Kubernetes does not allow you what this script needs:$(as_list "${missing:1}")"
}

## ---- The state of the pods ----

STUCK='Unschedulable|ErrImage|ImagePullBackOff|InvalidImageName|ConfigError|FailedCreate|" not found| is Failed'

is_up() {
  local replicas
  replicas=$(read_field .spec.replicas) || exit
  ((replicas > 0))
}

list_running() {
  if is_up; then echo "$STATEFULSET has been scaled up"; fi
  list_pods "${SERVERS[@]}" | as_remaining
}

## The container of such a pod may still crash.
list_started() {
  local pod phase
  for pod in "${SERVERS[@]}"; do
    phase=$(read_pod "$pod" '{.status.phase}') || exit
    if [[ $phase == Running ]]; then echo "$pod"; fi
  done
}

explain_unstarted() { describe_pod "$1"; }

## Prints the phase of a pod, with the reasons in its status and its last warning.
describe_pod() {
  local phase reasons uid
  phase=$(read_pod "$1" '{.status.phase}') || exit
  if [[ -z $phase ]]; then
    echo "$1 does not exist$(in_brackets "$(last_warning "$STATEFULSET_UID")")"
    return
  fi
  local scheduling='.status.conditions[?(@.type=="PodScheduled")]'
  local waiting="{range .status['initContainerStatuses','containerStatuses'][*]}"
  reasons=$(read_pod "$1" "{.status.reason} {.status.message} {$scheduling.reason} {$scheduling.message}
    $waiting{.state.waiting.reason} {.state.waiting.message} {end}")
  uid=$(read_pod "$1" '{.metadata.uid}')
  [[ $reasons =~ $STUCK ]] || reasons+=" $(last_warning "$uid")"
  echo "$1 is $phase$(in_brackets "$reasons")"
}

last_warning() {
  kube get events --field-selector="type=Warning,reason!=Unhealthy,involvedObject.uid=$1" --sort-by=.lastTimestamp \
    --output='jsonpath={range .items[*]}{.reason} {.message}{"\n"}{end}' 2>/dev/null | tail -n 1 || true
}

in_brackets() {
  local words
  read -rd '' -a words <<<"$1" || true
  if ((${#words[@]} > 0)); then echo " (${words[*]})"; fi
}

## Describes each of the pods after $1 whose phase does not match $1.
describe_unless() {
  local pod phase
  for pod in "${@:2}"; do
    phase=$(read_pod "$pod" '{.status.phase}{.status.reason}') || exit
    [[ $phase =~ ^($1)$ ]] || describe_pod "$pod"
  done
}

## ---- Stopping and starting the pods ----

STARTS_ALL=true

stop_servers() {
  request_stop
  checked_generation=''
  wait_for 300 list_stopping || fail "The servers have not stopped:$(as_list "$awaited")
Kubernetes keeps the pods of a node that does not respond until you delete that node."
}

list_stopping() {
  if is_up; then fail "$STATEFULSET has been scaled up again. Pause whatever controls it."; fi
  list_running
}

request_stop() {
  local count
  change_replicas choose_stop
  echo "$STATEFULSET is scaled to 0"
  ## With OrderedReady, the StatefulSet would wait for crashing pods to become ready.
  kube delete pod "${SERVERS[@]}" --ignore-not-found --wait=false
}

as_remaining() { sed 's|^pod/\(.*\)|\1 still exists|'; }

start_servers() {
  local count=0 starts_last_first=false pod
  read_set
  if ((first_ordinal == FIRST_ORDINAL)) && needs_another_stop; then
    request_stop
    wait_for 60 list_running || true
  fi
  if ! is_up; then confirm_lost_claims; fi
  if [[ $POLICY == OrderedReady ]] && can_shift 2>/dev/null; then starts_last_first=true; fi
  change_replicas choose_next_start
  while ((count < REPLICAS)); do
    pod=$STATEFULSET-$((FIRST_ORDINAL + REPLICAS - count))
    echo "Starting $pod before the earlier pods. If this is interrupted, run it again."
    wait_for 20 describe_unless 'Pending|Running' "$pod" || echo "$awaited"
    change_replicas choose_next_start
  done
  echo "$STATEFULSET is scaled to $count"
}

## An interrupted stop may have left pods, which Kubernetes would delete only after their start.
needs_another_stop() {
  if ((replica_count > 0)); then is_stuck_on_old_template; else [[ $(list_pods "${SERVERS[@]}") ]]; fi
}

## A rollout waits for pods that are not ready, so a corrected template would never reach them.
is_stuck_on_old_template() {
  local current pod revision
  current=$(read_field .status.updateRevision) || exit
  for pod in "${SERVERS[@]}"; do
    revision=$(read_pod "$pod" '{.metadata.labels.controller-revision-hash}') || exit
    if [[ $revision && $revision != "$current" ]]; then
      [[ $(count_serving) == 0 ]]
      return
    fi
  done
  return 1
}
