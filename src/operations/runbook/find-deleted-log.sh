#!/bin/bash
# Prints the descriptor and the name of a deleted log of the process $0, unless it was copied back into the folder $1.
find_deleted_log() {
  # shellcheck disable=SC2012 # one call shows the modes and the targets of thousands of links
  ls -l "/proc/$0/fd" 2>/dev/null |
    sed -nE 's|^l.w.* ([0-9]+) -> (/.*)/(log\.[0-9a-f]+) \(deleted\)$|\1 \3 \2|p' |
    while read -r number name folder; do
      [[ $folder == */version-2 || $folder -ef $1 ]] || continue
      if [[ /proc/$0/fd/$number -nt $1/$name ]]; then echo "/proc/$0/fd/$number $name"; fi
    done
}

# In a container, only the owner of a process sees its open files, and root does not.
if ((EUID == 0)) && [[ ! -d /proc/$0/cwd/ ]]; then
  setpriv --reuid="$(stat -c %u "/proc/$0")" --regid="$(stat -c %g "/proc/$0")" --clear-groups \
    bash -c "$(declare -f find_deleted_log); find_deleted_log \"\$1\"" "$0" "$1" 2>/dev/null
else
  find_deleted_log "$1"
fi
