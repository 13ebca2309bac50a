#!/bin/bash
# Reduces the files of a stopped member to one state, see `start-epoch.ts`. The first argument is an empty snapshot in
# base64, or empty if the member keeps a snapshot. The others are pairs of a path and the number of bytes to keep.
set -e -o pipefail
snapshot=$1
shift
while (($# > 0)); do
  if (($2 == 0)); then rm -f "$1"; else truncate --size "$2" "$1"; fi
  shift 2
done
mkdir -p /data/version-2
if [ -n "$snapshot" ]; then base64 -d <<<"$snapshot" >/data/version-2/snapshot.0; fi
sync -f /data /datalog
