# shellcheck shell=sh
# Prints what a running member has on disk and what its server has open, one fact on each line.
read -r boot </proc/sys/kernel/random/boot_id
read -r stat </proc/1/stat
# shellcheck disable=SC2086
set -- ${stat##*) }
echo "process $boot/${20}"
date '+time %s'
for file in /data/version-2/snapshot.* /datalog/version-2/log.*; do
  [ -s "$file" ] && echo "file ${file##*/}"
done
# An empty log is new, unless a process has already written to it.
for file in /datalog/version-2/log.*; do
  if [ ! -f "$file" ] || [ -s "$file" ]; then continue; fi
  for fd in /proc/[0-9]*/fd/*; do
    # shellcheck disable=SC3013
    [ "$fd" -ef "$file" ] || continue
    read -r _ position <"${fd%/fd/*}/fdinfo/${fd##*/}" || continue
    [ "$position" -gt 0 ] && [ ! -s "$file" ] && echo "emptied ${file##*/}"
  done
done
# These commands print raw bytes, which end at the next line that starts with an arrow.
head -v -c 4 /datalog/version-2/log.*
printf '\n==> end\n'
tail -v -c 5 /data/version-2/snapshot.*
printf '\n==> end\n'
ls -l /proc/[0-9]*/fd 2>/dev/null
read -r progress </conf/zkd-progress && printf 'progress %s\n' "$progress"
exit 0
