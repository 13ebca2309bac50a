#!/bin/sh
# ssh does not run for a user id that is missing in /etc/passwd, so this gives it such an entry through nss_wrapper.
set -eu
if id -un >/dev/null 2>&1; then exec /usr/bin/ssh "$@"; fi
# This folder is also writable in a read-only container.
passwd=/dev/shm/zkd-passwd-$(id -u)
printf 'zkd:x:%s:%s::%s:/bin/sh\n' "$(id -u)" "$(id -g)" "${HOME:-/tmp}" >"$passwd.$$"
mv -f "$passwd.$$" "$passwd"
LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD=$passwd NSS_WRAPPER_GROUP=/etc/group exec /usr/bin/ssh "$@"
