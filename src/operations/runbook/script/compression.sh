#!/bin/bash
# shellcheck disable=SC2154,SC2086 # `each_folder` sets the variables, and $parts is a pattern
## ---- Whether to compress ----
## gzip is slower than a fast network. A large transfer therefore first tries both ways, for a second each.

LARGE_KIB=262144

downloads_faster_uncompressed() {
  local plain compressed
  plain=$(call "$1" send_sample $LARGE_KIB cat </dev/null | wc -c)
  ((plain > 0)) || return
  compressed=$(call "$1" send_sample $LARGE_KIB gzip -1 </dev/null | gzip -dc | wc -c)
  ((plain > compressed))
} 2>/dev/null

## $1 is the size of the data in KiB.
uploads_faster_uncompressed() {
  local plain compressed
  (($1 >= LARGE_KIB)) || return
  plain=$(print_prepared | call file_shell count_sample cat)
  compressed=$(print_prepared | gzip -1 | call file_shell count_sample gzip -d)
  [[ $plain$compressed =~ ^[0-9]+$ ]] && ((plain > compressed))
} 2>/dev/null

print_prepared() { cat "$WORK"/prepared/$parts/version-2/*; }

## Runs on a server. It prints nothing if the files use less than $1 KiB.
send_sample() {
  local used
  read -r used _ <<<"$(du -sk "$folder/version-2/")"
  ((used < $1)) || timeout --foreground 1 cat "$folder"/version-2/* | "${@:2}"
}

## Runs on a server.
count_sample() { timeout --foreground 1 "$@" | wc -c; }
