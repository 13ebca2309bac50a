#!/bin/bash
# shellcheck disable=SC2153,SC2154 # the header and the other parts set the variables
## ---- Changing the StatefulSet ----

## While its replicas are changed, the StatefulSet has this record in the annotation zkd.runbook.
format_record() { echo "{\"version\":1,\"replicas\":$REPLICAS,\"firstOrdinal\":$FIRST_ORDINAL,\"runbook\":\"$ID\"}"; }

## Reads the StatefulSet into the variables that the other functions check.
read_set() {
  local fields own
  local spec='{.spec.ordinals.start}|{.spec.replicas}|{.spec.persistentVolumeClaimRetentionPolicy.whenScaled}'
  local metadata='{.metadata.resourceVersion}|{.metadata.generation}|{.metadata.annotations.zkd\.runbook}'
  fields=$(kube get statefulset "$STATEFULSET" --output="jsonpath=$spec|$metadata")
  IFS='|' read -r first_ordinal replica_count when_scaled resource_version generation stored_record <<<"$fields"
  first_ordinal=${first_ordinal:-0}
  own=$(format_record)
  if [[ -z $stored_record || $stored_record == "${own%%\"runbook\"*}"* ]]; then return; fi
  ((replica_count == REPLICAS && first_ordinal == FIRST_ORDINAL)) ||
    fail "A runbook for other replicas has changed $STATEFULSET, so run that one. Its record is $stored_record."
}

## Runs the last $count pods. The function $1 checks the StatefulSet, and sets that count. Kubernetes rejects the patch
## if anybody has changed the StatefulSet since, so no check can be out of date.
change_replicas() {
  local output attempts=10
  while true; do
    read_set
    "$1"
    output=$(patch_set "$(format_patch)" 2>&1) && return
    attempts=$((attempts - 1))
    if [[ $output != *'has been modified'* ]] || ((attempts == 0)); then fail "Cannot change $STATEFULSET: $output"; fi
  done
}

format_patch() {
  local start=$FIRST_ORDINAL ordinals=null annotation=null
  if ((count > 0 && count < REPLICAS)); then start=$((FIRST_ORDINAL + REPLICAS - count)); fi
  if ((start > 0)); then ordinals="{\"start\":$start}"; fi
  if ((count < REPLICAS)); then annotation=\"$(format_record | sed 's/"/\\"/g')\"; fi
  printf '{"metadata":{"uid":"%s","resourceVersion":"%s","annotations":{"zkd.runbook":%s}},' \
    "$STATEFULSET_UID" "$resource_version" "$annotation"
  printf '"spec":{"replicas":%s,"ordinals":%s}}' "$count" "$ordinals"
}

patch_set() { kube patch statefulset "$STATEFULSET" --type=merge --patch="$1" "${@:2}"; }

## Releases before 1.27 ignore the field.
can_shift() {
  local start
  start=$(patch_set '{"spec":{"ordinals":{"start":1}}}' --dry-run=server --output='jsonpath={.spec.ordinals.start}')
  [[ $start == 1 ]]
}

checked_generation=''
choose_stop() {
  local doomed
  count=0
  check_retention
  doomed=$(list_claims | awk 'NF > 1 { print $1 }')
  [[ -z $doomed ]] || refuse "Kubernetes would delete these claims as soon as their pods stop:$(as_list "$doomed")"
  [[ $generation == "${checked_generation:-$generation}" ]] || fail "$STATEFULSET has changed since step 1 checked it."
}

## Kubernetes always creates the first pod of a StatefulSet, so an ordered start makes each pod the first for a moment.
choose_next_start() {
  local end=$((FIRST_ORDINAL + REPLICAS))
  if ((first_ordinal == FIRST_ORDINAL && replica_count >= REPLICAS)); then
    count=$replica_count
    return
  fi
  count=1
  if ((replica_count > 0 && first_ordinal < end)); then count=$((end - first_ordinal + 1)); fi
  if ! $starts_last_first || ((count > REPLICAS)); then count=$REPLICAS; fi
  if ((replica_count > 0 && (first_ordinal < FIRST_ORDINAL || first_ordinal + replica_count > end))); then
    check_retention
    echo "spec.ordinals.start is $first_ordinal, so $STATEFULSET has pods that are not members. Their claims will stay."
  fi
}

## ---- The claims ----

check_retention() {
  local retain='{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}'
  [[ $when_scaled == Delete ]] || return 0
  refuse "$STATEFULSET now has \"whenScaled: Delete\", so removing a pod deletes its claims.
To keep them, run this first:
$(show "${KUBECTL[@]}" patch statefulset "$STATEFULSET" --patch "$retain")"
}

## Prints the servers' claims. A line has more words if the claim is being deleted, or belongs to a pod.
list_claims() {
  local fields='{.metadata.name} {.metadata.deletionTimestamp} {.metadata.ownerReferences[?(@.kind=="Pod")].name}'
  kube get persistentvolumeclaims --output="jsonpath={range .items[*]}$fields{\"\\n\"}{end}" |
    awk -v claims=" ${CLAIMS[*]} " 'index(claims, " " $1 " ")'
}

## Prints the claims that the StatefulSet has created for the current server.
list_own_claims() { printf '%s\n' "${CLAIMS[@]}" | grep -e "-$server\$" || true; }

## The StatefulSet would create them only together with a server, which would start empty.
create_missing_claims() {
  local existing server claim manifest
  existing=$(list_claims | awk '{ print $1 }')
  for server in "${SERVERS[@]}"; do
    for claim in $(list_own_claims); do
      if grep -qxF -e "$claim" <<<"$existing"; then continue; fi
      warn "$claim has been deleted, so $server gets an empty one. zkd cannot count writes that only it had."
      echo "$claim" >>"$WORK/empty-claims"
      manifest=$(format_claim "$claim")
      run_kubectl create --filename=- <<<"$manifest" || fail "Cannot create the claim $claim."
    done
  done
}

format_claim() {
  local template=".spec.volumeClaimTemplates[?(@.metadata.name=='${1%-"$server"}')]" selector labels annotations spec
  selector=$(read_field .spec.selector.matchLabels) || exit
  labels=$(read_field "$template.metadata.labels") || exit
  annotations=$(read_field "$template.metadata.annotations") || exit
  spec=$(read_field "$template.spec") || exit
  printf '%s\n' 'apiVersion: v1' 'kind: PersistentVolumeClaim' "spec: $spec" 'metadata:' "  name: $1" \
    "  annotations: $annotations" "  labels: {<<: [${selector:+$selector,} $labels]}"
}

## Kubernetes gives a pod an empty claim if its own is gone, and empty servers can outvote one that has the data.
confirm_lost_claims() {
  local intact claim lost=''
  intact=$(list_claims | awk 'NF == 1 { print $1 }')
  if [[ -s $WORK/empty-claims ]] && ! has_reached installed; then
    intact=$(grep -vxF -f "$WORK/empty-claims" <<<"$intact" || true)
  fi
  for claim in "${CLAIMS[@]}"; do grep -qxF -e "$claim" <<<"$intact" || lost+=$'\n'$claim; done
  [[ $lost ]] || return 0
  warn "these claims have been deleted, so their servers would start without data:$(as_list "${lost:1}")"
  echo 'Empty servers can elect each other, and discard the data of the others.'
  ask 'Start the servers anyway?'
  rm -f "$WORK/empty-claims"
}
