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
ls -l /proc/[0-9]*/fd 2>/dev/null
read -r progress </conf/zkd-progress && printf 'progress %s\n' "$progress"
exit 0
