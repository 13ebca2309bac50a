#!/bin/bash
# Starts a member on a swarm: writes its configuration from the files that the swarm gives it, see
# `placed-container.ts`.
set -e
stop() { echo "zkd: $2" >&2; exit "$1"; }
myid=$(cat /data/myid 2>/dev/null || true)
if [[ -n $myid && $myid != "$ZOO_MY_ID" ]]; then stop 78 "these are the data of member $myid, not of $ZOO_MY_ID"; fi
if [[ $ZKD_NODE != "$ZKD_HOST" || ( -z $myid && $(date +%s) -gt $ZKD_NEW_UNTIL ) ]]; then
  stop "$ZKD_ELSEWHERE_EXIT" "the data of member $ZOO_MY_ID are not on this host"
fi
cfg=/conf/zoo.cfg
# ZooKeeper keeps the list of servers in /conf: once it has one with this member, that one is valid.
dynamic=$(sed -n 's/^dynamicConfigFile=//p' $cfg 2>/dev/null || true)
if [[ -n $dynamic ]] && grep -qs "^server\.$ZOO_MY_ID=" "$dynamic"; then servers="dynamicConfigFile=$dynamic"
else servers=$(cat /zkd/servers); fi
# With a client part in its line, a secure member would try to open a plain port, and end.
if [[ -f $dynamic && $(</zkd/servers) != *';'* ]]; then sed -i 's/;.*//' "$dynamic"; fi
cp --remove-destination /zkd/conf/* /conf/
umask 077
{
  cat /zkd/settings
  echo "DigestAuthenticationProvider.superDigest=$(sed -n "s/^$ZKD_DIGEST //p" /run/secrets/zkd-super)"
  echo "$servers"
} >$cfg.new
mv $cfg.new $cfg
if [[ -f /zkd/properties ]]; then SERVER_JVMFLAGS+=' @/zkd/properties'; fi
if [[ -z $myid ]]; then : >/datalog/initialize; fi
echo "$ZOO_MY_ID" >/data/myid
# Before Docker 25, a service cannot forbid new privileges.
if setpriv --no-new-privs true 2>/dev/null; then exec setpriv --no-new-privs /docker-entrypoint.sh "$@"; fi
exec /docker-entrypoint.sh "$@"
