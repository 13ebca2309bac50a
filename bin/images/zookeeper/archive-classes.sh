#!/bin/bash
# Runs the server and its command line once while the image is built, and keeps the classes that they load as Java has them in memory.
# Java then maps these archives at each start (zkEnv.sh), which saves a third of a start's processor time. It ignores an archive that
# does not fit, for example because of other jars or a heap of more than 32 GB.
# This also verifies the jars: the build fails unless the server starts and logs, its AdminServer answers, and
# zkCli.sh reads what it has written.
set -euo pipefail

archives=$1
work=$(mktemp -d)
mkdir -p "$archives"

# A quorum of one loads what members of any ensemble need.
cat >"$work/zoo.cfg" <<CONFIG
dataDir=$work
initLimit=10
syncLimit=5
standaloneEnabled=false
4lw.commands.whitelist=*
server.1=localhost:2888:3888;127.0.0.1:2181
CONFIG
echo 1 >"$work/myid"

export ZOO_LOG_DIR=$work JMXDISABLE=true
SERVER_JVMFLAGS=-XX:ArchiveClassesAtExit=$archives/server.jsa zkServer.sh start-foreground "$work/zoo.cfg" >"$work/log" &
server=$!
until [[ $(echo mntr | nc -N -w 10 127.0.0.1 2181) == *zk_server_state* ]]; do
  kill -0 "$server" # it may have ended
  ((SECONDS < 120))
  sleep 0.1
done
export CLIENT_JVMFLAGS=-XX:ArchiveClassesAtExit=$archives/client.jsa
timeout 120 zkCli.sh -server 127.0.0.1:2181 >"$work/output" <<'COMMANDS'
create /a stored-value
get /a
quit
COMMANDS
grep --quiet --extended-regexp '(^|\] )stored-value' "$work/output" # JLine 3 prints a prompt before it
[[ $(printf 'GET /commands/ruok HTTP/1.0\r\n\r\n' | nc -w 60 127.0.0.1 8080) == *'"command" : "ruok"'* ]]
grep --quiet ' - INFO ' "$work/log"
kill "$server"
wait "$server" || (($? == 128 + 15))
rm -r "$work" /tmp/hsperfdata_*
