#!/bin/sh
# ssh takes the home folder from /etc/passwd, and does not run for a user id that is missing there. This gives it an
# entry with $HOME through nss_wrapper, so that it finds ~/.ssh under any user id.
set -eu
name=$(id -un 2>/dev/null) || name=zkd
# This folder is also writable in a read-only container.
passwd=/dev/shm/zkd-passwd-$(id -u)
printf '%s:x:%s:%s::%s:/bin/sh\n' "$name" "$(id -u)" "$(id -g)" "${HOME:-/tmp}" >"$passwd.$$"
mv -f "$passwd.$$" "$passwd"
LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD=$passwd NSS_WRAPPER_GROUP=/etc/group exec /usr/bin/ssh "$@"
