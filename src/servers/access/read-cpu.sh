#!/bin/sh
# Prints the CPU facts of the process $1 as KEY=VALUE. $2 is the root of the file system.
# It uses only built-in commands, because starting a program takes seconds under a low CPU limit.
root=$2
read -r stat <"$root/proc/$1/stat" && stat=${stat##*) } && echo "state=${stat%% *}"
read -r load _ _ tasks _ <"$root/proc/loadavg" && echo "load=$load" && echo "runnable=${tasks%/*}"
cores=0
while read -r name _; do
  case $name in cpu) ;; cpu*) cores=$((cores + 1)) ;; *) break ;; esac
done <"$root/proc/stat"
echo "cores=$cores"

# Prints the limit and the counters of the cgroup in $1. Fails if it has no limit.
print_limit() {
  if [ -r "$1/cpu.max" ]; then
    read -r quota period <"$1/cpu.max"
  elif [ -r "$1/cpu.cfs_quota_us" ]; then
    read -r quota <"$1/cpu.cfs_quota_us"
    read -r period <"$1/cpu.cfs_period_us"
  else
    return 1
  fi
  case $quota in max | -1) return 1 ;; esac
  echo "quota=$quota"
  echo "period=$period"
  while read -r name value; do echo "$name=$value"; done <"$1/cpu.stat"
}

while IFS=: read -r _ controllers path; do
  case ,$controllers, in
    ,,) mount=$root/sys/fs/cgroup ;;
    *,cpu,*) mount=$root/sys/fs/cgroup/cpu ;;
    *) continue ;;
  esac
  # The limit may be that of a parent. A container sees its own cgroup at the root of the mount.
  until print_limit "$mount$path" || [ "$path" = "${path%/*}" ]; do path=${path%/*}; done
done <"$root/proc/$1/cgroup"
