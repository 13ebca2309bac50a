#!/bin/bash
# shellcheck disable=SC2154,SC2164,SC2231 # `each_folder` sets variables, "set -e" is on, and $parts is a pattern
## ---- The folders ----

has_folders() { [[ $(printf %s "${DATA_DIRS[@]}" "${LOG_DIRS[@]}") ]]; }

## An interrupted installation has renamed the folders by which they were found.
load_folders() {
  local data datalog index
  [[ -f $WORK/folders ]] && ! has_folders || return 0
  { IFS= read -r data && IFS= read -r datalog; } <"$WORK/folders"
  for index in "${!SERVERS[@]}"; do DATA_DIRS[index]=$data LOG_DIRS[index]=$datalog; done
}

## If no server ran, zkd could not read their configuration. Their volumes then show the folders.
find_folders() {
  local found data datalog
  if has_folders; then return; fi
  found=$(each_folder survey_volumes | sort -u)
  data=$(sed -n 's/^data //p' <<<"$found")
  datalog=$(sed -n 's/^log //p' <<<"$found")
  ## A server creates its dataLogDir before its first write.
  datalog=${datalog:-$(sed -n 's/^empty //p' <<<"$found" | grep -vxF -e "$data" || true)}
  if [[ -z $data || $data$datalog == *$'\n'* ]]; then
    fail "The volumes do not show exactly one dataDir and one dataLogDir (found: $(join_lines "${found:-nothing}")).
Set DATA_DIRS and LOG_DIRS at the top of this script."
  fi
  printf '%s\n' "$data" "${datalog:-$data}" >"$WORK/folders.new"
  mv "$WORK/folders.new" "$WORK/folders"
  load_folders
  echo "Found dataDir $data and dataLogDir ${datalog:-$data}"
}

survey_volumes() { on_server classify_folders "${VOLUMES[@]}"; }

check_folder_is_set() {
  [[ $folder == /* ]] || fail "Set the absolute paths for $server in DATA_DIRS and LOG_DIRS at the top of this script."
  check_volume "$folder"
}

check_volume() {
  local volume
  for volume in "${VOLUMES[@]}"; do [[ $1/ == "${volume%/}"/* ]] && return; done
  fail "$1 on $server is not on a persistent volume, so stopping the server could destroy it."
}

## The folders of a server that zkd could not read are only assumed, or were entered by hand.
warn_about_other_files() {
  local other
  [[ $kind == data && ${VOLUMES[0]} != / ]] || return 0
  on_server find_other_files "${LOG_DIRS[index]}" "${VOLUMES[@]}" | while read -r other; do
    warn "$server also has snapshots or logs in $other. If it uses them, correct DATA_DIRS and LOG_DIRS."
  done
}

## ---- Copying and installing ----

## The copies of an earlier run still count, because a server may have lost data since.
copy_all() {
  if [[ -d $WORK/$1 ]]; then mv "$WORK/$1" "$WORK/earlier-$1-$(date +%s)"; fi
  each_folder_at_once "copy_$1"
}

## A server in a crash loop may start or exit meanwhile, and its platform notices that a little later.
copy_running() {
  local pause
  for pause in 0 2 4; do
    sleep $pause
    if (copy_from_server) 2>"$WORK/error-$index"; then return; fi
    if ! is_running; then
      echo "$server is not running, so $folder is copied in the next step"
      return
    fi
  done
  cat "$WORK/error-$index" >&2
  exit 1
}

copy_from_server() {
  local real
  real=$(call server_shell real_path </dev/null) || exit
  check_volume "$real"
  start_download
  download server_shell "$WORK/running/$server/$kind"
}

copy_stopped() {
  local actual
  start_download
  actual=$(on_server list_current)
  link_unchanged "$actual"
  download file_shell "$WORK/stopped/$server/$kind"
  [[ $actual == "$(list_old)" ]] || fail "The copy of $folder on $server differs from the original."
}

start_download() {
  doing "copying $folder of $server"
  rm -rf "$WORK/partial-$index"
  mkdir -p "$WORK/partial-$index"
}

## Takes each snapshot and log with the checksums $1 from an earlier copy, if that has it. Otherwise it is transferred.
link_unchanged() {
  local sum size name earlier
  while read -r sum size name; do
    [[ $name =~ ^\./(log|snapshot)\.[0-9a-z.]+$ ]] || continue
    for earlier in "$WORK"/{running,earlier-*}/"$server/$kind/version-2/$name"; do
      [[ -f $earlier && $(cksum <"$earlier") == "$sum $size" ]] || continue
      if ln "$earlier" "$WORK/partial-$index/$name" 2>/dev/null; then break; fi
    done
  done <<<"$1"
}

## Copies one version-2 to this machine, without the files that are already here.
download() {
  local partial=$WORK/partial-$index file present=() compresses=true
  mkdir -p "${2%/*}/data" "${2%/*}/datalog"
  for file in "$partial"/*; do
    if [[ -f $file ]]; then present+=("./${file##*/}"); fi
  done
  if downloads_faster_uncompressed "$1"; then compresses=false; fi
  call "$1" pack $compresses ${present[@]+"${present[@]}"} </dev/null | gzip -dcf |
    (cd "$partial" && tar -xof - && cat >/dev/null) || fail "Cannot copy $folder of $server."
  mv "$partial" "$2/version-2" || exit
  if [[ $kind == data ]]; then copy_myid "$@"; fi
  echo "Copied $folder of $server"
}

## The id shows zkd whether the server is an observer.
copy_myid() {
  local id
  id=$(call "$1" print_myid </dev/null 2>/dev/null) || id=''
  id=${id:-${IDS[index]}}
  if [[ $id && $id != none ]]; then echo "$id" >"$2/myid"; fi
}

prepare_data() (
  cd "$WORK"
  doing 'preparing the data'
  rm -rf prepared
  options=(--data-dir prepared/data --data-log-dir prepared/datalog)
  seen=''
  for copy in stopped/* running/* earlier-*/*; do
    [[ -d $copy ]] || continue
    content="<$(checksums "$copy"/*/version-2)>"
    if [[ $copy == stopped/* || $seen != *"$content"* ]]; then options+=("$COPIES_FLAG" "$copy"); fi
    seen+=$content
  done
  if [[ $CHOICE ]]; then options+=(--choose "$CHOICE"); fi
  zkd cluster "${UNPACK[@]}" "${options[@]}" | tee prepared.txt
)

upload_all() {
  each_folder_at_once upload
  each_folder_at_once check_upload
}

## Puts the data next to version-2, where no server reads it yet.
upload() {
  local file name kib gzip
  doing "uploading the data to $folder on $server"
  kib=$(list_new | awk '{ bytes += $2 } END { printf "%.0f", bytes / 1024 }')
  on_server create_staging "$kib"
  if [[ $kind == data ]]; then on_server ensure_myid "${IDS[index]}"; fi
  gzip=$(on_server find_gzip)
  if [[ $gzip ]] && uploads_faster_uncompressed "$kib"; then gzip=''; fi
  for file in "$WORK"/prepared/$parts/version-2/*; do
    name=${file##*/}
    if [[ $gzip ]]; then
      gzip -1 <"$file" | call file_shell receive "$name" gzip -d
    else
      call file_shell receive "$name" cat <"$file"
    fi
  done
}

check_upload() {
  doing "verifying the upload to $server"
  [[ $(on_server list_staged) == "$(list_new)" ]] || fail "The data has not arrived intact in $folder on $server."
}

check_unchanged() {
  local actual
  doing "checking that $folder on $server is unchanged"
  actual=$(on_server list_current)
  [[ -z $actual || $actual == "$(list_old)" || $actual == "$(list_new)" ]] && return
  has_reached installing || fail "$server has run since its files were copied."
  close_files
  fail "$server has run since its files were copied, and may have new writes. Start all servers, and run: zkd doctor"
}

install_data() {
  doing "installing $folder on $server"
  on_server swap
  [[ $(on_server list_current) == "$(list_new)" ]] || fail "$folder on $server does not have the prepared data."
  echo "Installed $folder on $server"
}

list_old() { checksums "$WORK/stopped/$server/$kind/version-2"; }
# shellcheck disable=SC2086 # $parts is a pattern
list_new() { checksums "$WORK"/prepared/$parts/version-2; }
