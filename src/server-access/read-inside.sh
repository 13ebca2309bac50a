#!/bin/bash
# Prints facts of a ZooKeeper server as KEY=VALUE, and nothing if it cannot be identified. $0 is its client port, which
# selects one of several servers. The script picks the keys, because zoo.cfg and Java's options may have passwords.
servers=()
for process in /proc/[0-9]*; do
  mapfile -d '' words 2>/dev/null <"$process/cmdline" || continue
  [[ ${words[0]} == *java ]] || continue
  [[ " ${words[*]} " =~ \ org\.apache\.(zookeeper\.server\.[A-Za-z.]*Main|pulsar\.zookeeper\.[A-Za-z]*Starter)\  ]] || continue
  servers+=("$process")
done
if ((${#servers[@]} > 1)); then
  # Listening sockets have the state 0A. The tenth column is the inode.
  sockets=$(sed -nE "s/^ *[0-9]+: \S+:$(printf %04X "$0") \S+ 0A( +\S+){5} +([0-9]+) .*/socket:[\2]/p" /proc/net/tcp{,6} 2>/dev/null)
  listening=()
  for process in "${servers[@]}"; do
    if [[ $sockets ]] && ls -l "$process/fd" 2>/dev/null | grep -qF "$sockets"; then listening+=("$process"); fi
  done
  servers=("${listening[@]}")
fi
((${#servers[@]} == 1)) || exit 0
process=${servers[0]}
mapfile -d '' found <"$process/cmdline"
cd -P "$process/cwd" 2>/dev/null && echo "cwd=$PWD"
[[ -r ${found[-1]} ]] || exit 0
echo "pid=${process#/proc/}"
keys='data(Log)?Dir|tickTime|(init|sync)Limit|autopurge\.purgeInterval|admin\.(enableServer|serverPort)'
# These keys must not have groups, which would change the number of the value's group below.
keys+='|extendedTypesEnabled|emulate353TTLNodes|digest\.enabled|closeSessionTxn\.enabled|snapshot\.trust\.empty'
keys+='|DigestAuthenticationProvider\.digestAlg|jute\.maxbuffer\.extrasize|file\.encoding'
settings=$(sed -nE "s/^\s*($keys)\s*[=:]\s*(\S+).*/\1=\5/p" "${found[-1]}")
printf '%s\n' "${found[@]}" | sed -nE "s/^-Xmx/heap=/p; s/^-D(zookeeper\.)?((jute\.maxbuffer|4lw\.commands\.whitelist|$keys)=)/\2/p"
echo "$settings"
sed -nE 's/^\s*(4lw\.commands\.whitelist)\s*[=:]\s*/\1=/p' "${found[-1]}"
sed -nE 's/^data(Log)?Dir=//p' <<<"$settings" | while read -r folder; do
  echo "disk $folder=$(df -Pk "$folder" | tail -n 1)"
done
# The entrypoint of the official image writes zoo.cfg only if neither a mount nor the image provides one.
config=${found[-1]}
if [[ $config -ot /.dockerenv ]] || cut -d ' ' -f 5 /proc/self/mountinfo | grep -qxF -e "$config" -e "${config%/*}"; then
  echo "provided config=$config"
fi
# Listening sockets have the state 0A. Their addresses and ports are hexadecimal.
loopback='(0{16}FFFF0000)?[0-9A-F]{6}7F|0{24}01000000'
sed -nE "s/^ *[0-9]+: ($loopback):([0-9A-F]{4}) \S+ 0A .*/\3/p" /proc/net/tcp /proc/net/tcp6 2>/dev/null | while read -r port; do
  echo "loopback $((16#$port))=yes"
done
