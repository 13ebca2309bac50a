#!/bin/bash
# Runs after find-server.sh. Prints settings of a ZooKeeper server as KEY=VALUE, and exits if its folders are unknown.
# The script picks the keys, because zoo.cfg and Java's options may have passwords.
[[ $data ]] || exit 0
echo "dataDir=$data"
echo "dataLogDir=$datalog"
keys='tickTime|maxClientCnxns|(init|sync)Limit|autopurge\.purgeInterval|admin\.(enableServer|serverPort)'
# These keys must not have groups, which would change the number of the value's group below.
keys+='|extendedTypesEnabled|emulate353TTLNodes|digest\.enabled|closeSessionTxn\.enabled|snapshot\.trust\.empty'
keys+='|DigestAuthenticationProvider\.digestAlg|jute\.maxbuffer\.extrasize|file\.encoding|autopurge\.snapRetainCount'
keys+='|clientPort|clientPortAddress|secureClientPort|client\.portUnification|skipACL|quorumListenOnAllIPs'
keys+='|sessionRequireClientSASLAuth|enforce\.auth\.enabled|requireClientAuthScheme'
printf '%s\n' "${words[@]}" | sed -nE "s/^-Xmx/heap=/p; s/^-D(zookeeper\.)?((jute\.maxbuffer|4lw\.commands\.whitelist|$keys)=)/\2/p"
if [[ $config ]]; then
  sed -nE "s/^\s*($keys)\s*[=:]\s*(\S+).*/\1=\4/p; s/^\s*(4lw\.commands\.whitelist)\s*[=:]\s*/\1=/p" "$config"
  # The last line of a file may have no line end, as in the dynamic files that ZooKeeper writes.
  echo
fi
