# shellcheck shell=sh
# Sends signal $2 to the process that the engine started with the mark $1, and to its process group. That process has no
# parent inside the container; its children have the mark, too, but also a parent. Exits with 3 if there is none.
for folder in /proc/[0-9]*; do
  grep -q '^PPid:[[:space:]]*0$' "$folder/status" 2>/dev/null || continue
  tr '\0' '\n' 2>/dev/null <"$folder/environ" | grep -qx "$1" || continue
  pid=${folder#/proc/}
  kill -s "$2" -- "-$pid" 2>/dev/null || kill -s "$2" "$pid"
  exit
done
exit 3
