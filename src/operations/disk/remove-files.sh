#!/bin/bash
# Removes old snapshots and logs, in the order of the arguments. Before them come the oldest snapshot that is kept, and
# the identity that it had when it was verified. The script continues if zkd is killed, and needs no free space.
set -e
kept=$1
identity=$2
shift 2
snapshots=/data/version-2
logs=/datalog/version-2
# Another purge must not read the times of the folders while this one has changed them.
exec 9<"$snapshots"
flock 9
if [ "$(stat -c '%i %s %Y' "$kept" 2>/dev/null)" != "$identity" ]; then
  echo "${kept##*/} has changed since it was verified" >&2
  exit 1
fi
# A server does not flush its snapshots, because it relies on its logs.
sync -f "$snapshots"
# zkd detects deleted logs by the times of the folders, so a purge must neither cause nor hide that evidence.
snapshots_time=$(stat -c %y "$snapshots")
logs_time=$(stat -c %y "$logs")
trap 'touch -m -d "$logs_time" "$logs" && touch -m -d "$snapshots_time" "$snapshots"' EXIT
old_snapshots=()
old_logs=()
for file; do
  if [[ $file == "$snapshots"/* ]]; then old_snapshots+=("$file"); else old_logs+=("$file"); fi
done
rm -f -- "${old_snapshots[@]}"
# After a power loss, no snapshot may come back without its logs.
sync "$snapshots"
rm -f -- "${old_logs[@]}"
