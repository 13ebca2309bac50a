#!/bin/bash
# shellcheck disable=SC2153,SC2154 # the header and the other parts set the variables
## ---- The helper pods ----

## Prints the manifest of the current server's helper.
helper_pod() {
  local image=$HELPER_IMAGE
  [[ $image ]] || image=\"$(read_field ".spec.template.spec.containers[?(@.name=='$CONTAINER')].image")\"
  printf '%s\n    image: %s\n' "${HELPER_POD//@POD@/$server}" "$image"
}

rehearsal_pod() { printf '%s\n' "${REHEARSAL_POD//@POD@/$server}"; }

## Creates the pod that the function $1 prints, with the first resources that the namespace's limits allow.
create_pod() {
  local manifest resources output error=''
  manifest=$("$1")
  for resources in "${RESOURCES[@]}"; do
    output=$(run_kubectl create --filename=- "${@:2}" 2>&1 <<<"${manifest//\"@RESOURCES@\"/$resources}") && return
    error=${error:-$output}
  done
  printf '%s\n' "$error" >&2
  return 1
}

has_helpers=false helper_seconds=300
open_files() {
  local server
  if $has_helpers; then return; fi
  close_files
  has_reached installing || create_missing_claims
  has_helpers=true
  doing 'creating the helper pods'
  for server in "${SERVERS[@]}"; do create_pod helper_pod || fail "The pod $server-recovery was rejected."; done
  wait_for_helpers 30 && return
  [[ $(list_stranded_claims) ]] || wait_for_helpers $helper_seconds || true
  [[ -z $awaited ]] ||
    fail "The files of some servers cannot be reached:$(as_list "$awaited")$(advise_on_stranded_claims)"
}

wait_for_helpers() { wait_for "$1" describe_unless Running "${SERVERS[@]/%/-recovery}"; }

## Prints the claims whose helpers wait for the node of a volume. A server that ran until the stop still has its node.
list_stranded_claims() {
  local server
  if has_reached installing; then return; fi
  for server in "${SERVERS[@]}"; do
    if grep -qsxF -e "$server" "$WORK/were-running"; then continue; fi
    if grep -qE "^$server-recovery .*(volume|PersistentVolume's) node affinity" <<<"$awaited"; then list_own_claims; fi
  done
}

advise_on_stranded_claims() {
  local claims
  claims=$(list_stranded_claims)
  [[ $claims ]] || return 0
  printf '\n%s\n' 'If the nodes of these volumes can come back, wait for them, because they may have the last writes.'
  echo 'If they are lost for good, delete their claims now, while no server can start, and do not scale up yourself:'
  # shellcheck disable=SC2086 # the name of a claim has no spaces
  show "${KUBECTL[@]}" delete pvc $claims
}

list_helpers() { list_pods "${SERVERS[@]/%/-recovery}" "${SERVERS[@]/%/-rehearsal}" | as_remaining; }
delete_helpers() { kube delete pod --selector="zkd.recovery=$STATEFULSET" --ignore-not-found --wait=false "$@"; }

close_files() {
  local output
  has_helpers=false
  output=$(list_helpers) || exit
  [[ $output ]] || return 0
  delete_helpers >/dev/null || exit
  wait_for 20 list_helpers && return
  ## A node that does not respond never confirms the end of its pods.
  output=$(delete_helpers --force --grace-period=0 2>&1) || true
  wait_for 10 list_helpers || fail "The helper pods were not deleted:$(as_list "$awaited")
$output"
}

## Starts, beside each server, a pod with everything that its next pod needs. A server that is not serving gets its
## helper pod, through which zkd reads its files.
rehearse() {
  local server node rehearsals='' helpers='' checked=''
  [[ $(read_field .status.updateRevision) == "$REVISION" ]] ||
    fail "The template of $STATEFULSET has changed since this script was written. Write a new runbook."
  doing 'creating pods for the rehearsal'
  for server in "${SERVERS[@]}"; do
    node=$(read_pod "$server" '{.spec.nodeName}')
    if [[ $node ]]; then
      create_pod rehearsal_pod || break
      rehearsals+=" $server-rehearsal"
    fi
    ## The container of a crash loop runs now and then, so only serving counts.
    if [[ $'\n'$serving != *$'\n'"$server:"* ]]; then
      create_pod early_helper_pod || break
      helpers+=" $server-recovery"
    fi
    checked=$server
  done
  if [[ $checked != "$server" ]]; then
    warn "a pod of the rehearsal was rejected, so nothing shows that the servers can start again after a stop."
  fi
  # shellcheck disable=SC2086 # the name of a pod has no spaces
  expect_pods 'Running|Succeeded|Failed' 'after a stop, the servers may not start again' $rehearsals || true
  ## The quorum is not kept down for minutes to wait for a pod that has already failed to start.
  # shellcheck disable=SC2086
  expect_pods Running 'after a stop, the recovery would fail, because it needs the files of every server' $helpers ||
    helper_seconds=45
}

## A volume may be usable on only one node at a time. If this script is killed, the deadline ends the pod.
early_helper_pod() {
  helper_pod
  printf '  nodeName: "%s"\n  activeDeadlineSeconds: 3600\n' "$node"
}

## Warns with the text $2 unless the pods after it reach one of the phases $1.
expect_pods() {
  (($# > 2)) || return 0
  if wait_for 60 describe_unless "$1" "${@:3}"; then
    echo "The rehearsal has started these pods: ${*:3}"
  else
    warn "$2:$(as_list "$awaited")"
    return 1
  fi
}
