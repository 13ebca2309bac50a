#!/bin/bash
# Prints facts of the ZooKeeper server in this container as KEY=VALUE, and nothing if there is not exactly one. It picks
# the keys, because zoo.cfg and Java's options may have passwords.
found=()
for process in /proc/[0-9]*; do
  mapfile -d '' words 2>/dev/null <"$process/cmdline" || continue
  [[ ${words[0]} == *java && " ${words[*]} " == *' org.apache.zookeeper.server.'*'Main '* ]] || continue
  ((${#found[@]} == 0)) || exit 0
  found=("${words[@]}")
  cd "$process/cwd" 2>/dev/null
done
((${#found[@]} > 0)) && [[ -r ${found[-1]} ]] || exit 0
keys='data(Log)?Dir|tickTime|(init|sync)Limit|autopurge\.purgeInterval|admin\.(enableServer|serverPort)'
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
