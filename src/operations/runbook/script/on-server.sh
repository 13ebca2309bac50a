#!/bin/bash
# shellcheck disable=SC2154,SC2164 # `call` sets the variables, and "set -e"
## ---- What runs on a server, for one $folder ----

fail() {
  printf 'Error: %s\n' "$1" >&2
  exit 1
}

checksums() {
  local parent file
  for parent; do
    for file in "$parent"/*; do
      if [[ -f $file ]]; then (cd "$parent" && cksum "./${file##*/}") || exit; fi
    done
  done | LC_ALL=C sort
}

## version-2 may be a link to another disk.
real_path() { readlink -f "$folder/version-2" || printf '%s\n' "$folder/version-2"; }
list_current() { checksums "$folder/version-2"; }
list_staged() { checksums "$(real_path).new-$ID"; }
print_myid() { cat "$folder/myid"; }
find_gzip() { command -v gzip || true; }
receive() { "${@:2}" >"$(real_path).new-$ID/$1"; }

## Lists the folders on these volumes that may be ZooKeeper's.
list_folders() {
  local volume found
  for volume; do
    for found in "${volume%/}"/{,*/,*/*/,*/*/*/}{version-2,myid}; do
      if [[ -e $found ]]; then printf '%s\n' "${found%/*}"; fi
    done
  done | sort -u
}

## Lists the folders with ZooKeeper's files on the volumes, other than $folder and $1.
find_other_files() {
  local found
  list_folders "${@:2}" | while IFS= read -r found; do
    [[ $found/version-2 -ef $folder/version-2 || $found/version-2 -ef $1/version-2 ]] && continue
    if [[ $(ls "$found/version-2" 2>/dev/null) =~ (log|snapshot)\. ]]; then printf '%s\n' "$found"; fi
  done
}

classify_folders() {
  local found names
  list_folders "$@" | while IFS= read -r found; do
    names=$(ls "$found/version-2" 2>/dev/null) || true
    if [[ -e $found/myid || $names =~ snapshot\.|currentEpoch ]]; then echo "data $found"; fi
    if [[ $names =~ log\. ]]; then echo "log $found"; fi
    if [[ -z $names ]]; then echo "empty $found"; fi
  done
}

## Packs all files but those after $1, without the --exclude that BusyBox may lack.
## tar exits with 1 if a running server writes meanwhile. An archive of zeros is empty.
pack() {
  local compresses=$1 file files=()
  if [[ -e $folder/version-2 || -L $folder/version-2 ]]; then
    cd "$folder/version-2"
    [[ -r . ]] || fail "$folder/version-2 on $server cannot be read."
    for file in ./* ./.[!.]*; do
      if [[ (-e $file || -L $file) && " ${*:2} " != *" $file "* ]]; then files+=("$file"); fi
    done
  fi
  if [[ ${files[0]:-} ]]; then
    tar -chf - "${files[@]}" || (($? == 1))
  else
    head -c 10240 /dev/zero
  fi | if $compresses && command -v gzip >/dev/null; then gzip -1; else cat; fi
}

## Besides the $1 KiB of the data, a starting server needs room for a snapshot and a log.
create_staging() {
  local real free needed=$((2 * $1 + 65536))
  mkdir -p "$folder"
  real=$(real_path)
  [[ ! -e $real.before-$ID ]] || fail "This script has already installed data on $server. Write a new runbook."
  if grep -qF " $real " /proc/mounts; then
    fail "$real on $server is a mount point, so it cannot be set aside."
  fi
  rm -rf "$real.new-$ID"
  free=$(free_kib)
  ((free >= needed)) ||
    fail "$folder on $server has $free KiB free, but needs $needed KiB. Enlarge its disk, or move other files away."
  mkdir "$real.new-$ID"
  if [[ -d $real ]]; then chmod "$(stat -c %a "$real")" "$real.new-$ID"; fi
}

free_kib() {
  local real free
  real=$(real_path)
  read -r _ _ _ free _ <<<"$(df -Pk "${real%/*}/" | tail -n 1)"
  echo "$free"
}

ensure_myid() {
  [[ -s $folder/myid || $1 == none ]] && return
  [[ $1 ]] || fail "$server has no myid. Set its id in IDS at the top of this script."
  echo "$1" >"$folder/myid"
  give_to_owner "$folder/myid"
}

give_to_owner() {
  local model
  ((EUID == 0)) || return 0
  for model in "$folder/version-2" "$(real_path).before-$ID" "$folder"; do [[ -d $model ]] && break; done
  chown -R "$(stat -Lc %u:%g "$model")" "$1"
}

swap() {
  local real
  real=$(real_path)
  [[ -d $real.new-$ID ]] || return 0
  give_to_owner "$real.new-$ID"
  sync "$real.new-$ID"/*
  if [[ -e $real ]]; then
    [[ ! -e $real.before-$ID ]] || fail "$real on $server has reappeared after it was set aside."
    mv "$real" "$real.before-$ID"
  fi
  mv "$real.new-$ID" "$real"
  sync "${real%/*}/"
}
