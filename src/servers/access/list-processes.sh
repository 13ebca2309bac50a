#!/bin/bash
# Prints the TCP sockets of this network, and then each process with the sockets and the server's logs that it has open.
sed -nE 's/^ *[0-9]+: (\S+) (\S+) (0A|01)( +\S+){5} +([0-9]+) .*/socket \5 \3 \1 \2/p' /proc/net/tcp{,6} 2>/dev/null
for process in /proc/[0-9]*; do
  words=()
  while IFS= read -r -d '' word; do words+=("$word"); done 2>/dev/null <"$process/cmdline"
  # A shell only starts a server. This also skips zkd's own scripts.
  [[ ${words[0]} && ! ${words[0]##*/} =~ ^(ba|da|a)?sh$ ]] || continue
  line=${words[*]}
  echo "process ${line//$'\n'/ }"
  if [[ ! -d $process/cwd/ ]]; then
    stat -c 'hidden %u:%g' "$process" 2>/dev/null
    continue
  fi
  # shellcheck disable=SC2012 # with thousands of clients, a glob could exceed the limit for arguments
  ls -l "$process/fd" 2>/dev/null |
    sed -nE 's/.* -> socket:\[([0-9]+)\]$/inode \1/p; s#^l.w.*/(version-2/log\.[0-9a-f]+|changelog_[0-9_]+\.bin.*)$#log \1#p'
done
