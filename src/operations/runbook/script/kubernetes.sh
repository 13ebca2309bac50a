#!/bin/bash
# shellcheck disable=SC2153,SC2154 # the header and `each_folder` set the variables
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
helper_pods() { for server in "${SERVERS[@]}"; do printf -- '---\n%s\n' "${HELPER_POD//@POD@/$server}"; done; }

write_kuberc() {
  [[ $KUBERC_TEXT ]] || return 0
  (umask 077 && mkdir -p "$WORK" && printf '%s\n' "$KUBERC_TEXT" >"$WORK/kuberc")
}

check_access() {
  local uid
  write_kuberc
  uid=$(read_field .metadata.uid)
  [[ $uid == "$STATEFULSET_UID" ]] || fail "$STATEFULSET is not the StatefulSet for which this script was written."
}

check_target() {
  local replicas
  replicas=$(read_field .spec.replicas)
  ((replicas == 0 || replicas == REPLICAS)) || fail "$STATEFULSET now has $replicas replicas. Write a new runbook."
  ## This shows, before the stop, whether the helper pods are allowed.
  helper_pods | sed 's/-recovery"/-recovery-check"/' | run_kubectl create --dry-run=server --filename=- >/dev/null ||
    echo 'Warning: the helper pods were rejected. Continue only if stopping the servers will remove the cause.'
  echo "Make sure that you have paused $CONTROLLERS, which would start the pods again."
}

is_up() {
  local replicas
  replicas=$(read_field .spec.replicas) || exit
  ((replicas > 0))
}

list_running() {
  if is_up; then echo "statefulset/$STATEFULSET"; fi
  kube get pod "${SERVERS[@]}" --ignore-not-found --output=name
}

stop_servers() {
  kube scale statefulset "$STATEFULSET" --replicas=0
  ## With OrderedReady, the StatefulSet would wait for crashing pods to become ready.
  kube delete pod "${SERVERS[@]}" --ignore-not-found --timeout=5m
}

start_servers() { is_up || kube scale statefulset "$STATEFULSET" --replicas="$REPLICAS"; }

has_helpers=false
open_files() {
  if $has_helpers; then return; fi
  has_helpers=true
  close_files
  helper_pods | run_kubectl create --filename=-
  kube wait pod "${SERVERS[@]/%/-recovery}" --for=condition=Ready --timeout=5m
}

close_files() { kube delete pod --selector="zkd.recovery=$STATEFULSET" --ignore-not-found --timeout=5m | sed '/^No /d'; }
