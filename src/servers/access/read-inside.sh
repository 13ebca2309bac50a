#!/bin/bash
# Runs after find-server.sh. Prints facts of a ZooKeeper server as KEY=VALUE, and nothing if it cannot be identified.
# The script picks the keys, because zoo.cfg and Java's options may have passwords.
((${#servers[@]} == 1)) || exit 0
process=${servers[0]}
mapfile -d '' found <"$process/cmdline"
cd -P "$process/cwd" 2>/dev/null && echo "cwd=$PWD"
[[ -r ${found[-1]} ]] || exit 0
echo "pid=${process#/proc/}"
keys='data(Log)?Dir|tickTime|maxClientCnxns|(init|sync)Limit|autopurge\.purgeInterval|admin\.(enableServer|serverPort)'
# These keys must not have groups, which would change the number of the value's group below.
keys+='|extendedTypesEnabled|emulate353TTLNodes|digest\.enabled|closeSessionTxn\.enabled|snapshot\.trust\.empty'
keys+='|DigestAuthenticationProvider\.digestAlg|jute\.maxbuffer\.extrasize|file\.encoding|autopurge\.snapRetainCount'
settings=$(sed -nE "s/^\s*($keys)\s*[=:]\s*(\S+).*/\1=\5/p" "${found[-1]}")
printf '%s\n' "${found[@]}" | sed -nE "s/^-Xmx/heap=/p; s/^-D(zookeeper\.)?((jute\.maxbuffer|4lw\.commands\.whitelist|$keys)=)/\2/p"
echo "$settings"
sed -nE 's/^\s*(4lw\.commands\.whitelist)\s*[=:]\s*/\1=/p' "${found[-1]}"
sed -nE 's/^data(Log)?Dir=//p' <<<"$settings" | while read -r folder; do
  echo "disk $folder=$(df -Pk "$folder" | tail -n 1)"
done
# The entrypoint of the official image writes zoo.cfg only if neither a mount nor the image provides one.
config=${found[-1]}
dynamic=$(sed -nE 's/^\s*dynamicConfigFile\s*[=:]\s*(\S+).*/\1/p' "$config")
echo "listed servers=$(grep -cE '^\s*server\.[0-9]+\s*[=:]' "${dynamic:-$config}")"
sed -nE 's/^\s*(server\.[0-9]+)\s*[=:]\s*(\S+).*/configured \1=\2/p' "${dynamic:-$config}"
# The start of a process is the 20th field after its name, in hundredths of a second like the uptime.
read -r uptime _ </proc/uptime
started=$(sed -E 's/.*\) //' "$process/stat" | cut -d ' ' -f 20)
if [[ $uptime && $started ]]; then echo "process age=$((10 * (10#${uptime/./} - started)))"; fi
if [[ $config -ot /.dockerenv ]] || cut -d ' ' -f 5 /proc/self/mountinfo | grep -qxF -e "$config" -e "${config%/*}"; then
  echo "provided config=$config"
fi
# Listening sockets have the state 0A. Their addresses and ports are hexadecimal.
loopback='(0{16}FFFF0000)?[0-9A-F]{6}7F|0{24}01000000'
sed -nE "s/^ *[0-9]+: ($loopback):([0-9A-F]{4}) \S+ 0A .*/\3/p" /proc/net/tcp /proc/net/tcp6 2>/dev/null | while read -r port; do
  echo "loopback $((16#$port))=yes"
done
sed -nE 's/^MemTotal: *([0-9]+) kB/host memory=\1k/p' /proc/meminfo
# Established connections have the state 01.
sockets=$(sed -nE "s/^ *[0-9]+: \S+:$(printf %04X "$0") ([0-9A-F]+):\S+ (01|0A) .*/\2 \1/p" /proc/net/tcp{,6} 2>/dev/null)
if [[ $sockets == *'0A '* ]]; then echo "client addresses=$(sed -n 's/^01 //p' <<<"$sockets" | tr '\n' ' ')"; fi
