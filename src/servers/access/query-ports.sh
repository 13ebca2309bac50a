#!/bin/bash
# Sends srvr to each argument, which is HOST/PORT. Prints each argument whose port responds, with that response.
trap '' PIPE
pending=()
for address; do
  exec {socket}<>"/dev/tcp/$address" || continue
  # The line end makes an HTTP port reject the word at once.
  printf 'srvr\n' >&"$socket"
  pending[socket]=$address
done 2>/dev/null
# Each attempt takes up to 50 ms.
attempts=80
while ((${#pending[@]} > 0 && attempts > 0)); do
  for socket in "${!pending[@]}"; do
    attempts=$((attempts - 1))
    IFS= read -r -t 0.05 -N 1 -u "$socket" first
    (($? > 128)) && [[ ! $first ]] && continue
    IFS= read -r -t 0.5 -N 1000 -u "$socket" rest
    echo "${pending[socket]} $first${rest//$'\n'/ }"
    unset "pending[socket]"
    # Ports of other protocols may stay silent, but a second server would respond about as fast as the first.
    [[ $rest == *eeper* ]] && ((attempts > 8)) && attempts=8
  done
done 2>/dev/null
