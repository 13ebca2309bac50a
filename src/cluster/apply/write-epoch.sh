#!/bin/bash
# Gives a stopped member a new epoch and its first log, see `start-epoch.ts`. Arguments: member id, epoch, name of
# the log, its content in base64, in any number of parts. The member can start after each step, so the order matters.
set -e -o pipefail
replace() {
  local part=${1%/*}/zkd.part
  cat >"$part"
  sync -f "$part"
  mv "$part" "$1"
  sync -f "$1"
}
replace /data/myid <<<"$1"
replace /data/version-2/acceptedEpoch <<<"$2"
replace /data/version-2/currentEpoch <<<"$2"
mkdir -p /datalog/version-2
printf %s "${@:4}" | base64 -d | replace "/datalog/version-2/$3"
