#!/bin/sh
# Fills the mounted volumes from the adoption volume, see `adopt-volumes.ts`. Exits with 3 if it has no complete copy.
# Argument: the owner of the files, which the user's copy may have lost.
set -e
[ -e /copy/complete ] || exit 3
for volume in /volumes/*; do
  find "$volume" -mindepth 1 -delete
  cp -a "/copy$volume/." "$volume"
  chown -R "$1" "$volume"
  sync -f "$volume"
done
