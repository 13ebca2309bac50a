# shellcheck shell=sh
# Replaces the file $1 of a running server with stdin, in one step: the server reads it for each connection.
# $2 is the SHA-256 digest of the new content, which is incomplete if zkd was killed. $3 is that of the expected old one.
set -e
new="$1.$$"
trap 'rm -f "$new"' EXIT
cat >"$new"
chmod 644 "$new"
[ "$(sha256sum <"$new")" = "$2  -" ]
[ "$(sha256sum <"$1")" = "$3  -" ] || exit 9
mv -f "$new" "$1"
