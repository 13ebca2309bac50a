# shellcheck shell=sh
# Runs a program that must not outlive zkd. Arguments: a folder to remove afterwards, or an empty text; the command.
# File descriptor 3 reaches its end when zkd closes it, or is killed.
folder=$1
shift
# Ctrl-C reaches every process of the terminal's job, but zkd still needs the tunnel to close its session.
trap '' INT QUIT HUP
(
  trap '' TERM
  read -r _
  kill -s TERM -- "-$$" || kill -s TERM "$$"
  if [ -n "$folder" ]; then rm -rf -- "$folder"; fi
) <&3 >/dev/null 2>&1 &
exec "$@" 3<&-
