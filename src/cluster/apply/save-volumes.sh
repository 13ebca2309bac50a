#!/bin/sh
# Copies the mounted volumes into the adoption volume, see `adopt-volumes.ts`. Exits with 3 if that was done before.
set -e
[ ! -e /copy/complete ] || exit 3
rm -rf /copy/volumes
cp -a /volumes /copy/volumes
ls /volumes >/copy/part
sync -f /copy
mv /copy/part /copy/complete
sync -f /copy
