#!/bin/bash
# Prints the epochs and the open sessions of a stopped member, see `data-scripts.ts`. Arguments: heap in MB, seconds to
# wait, Java options. A temporary server loads the data, because only ZooKeeper reads every kind of snapshot on every
# host. Exits with 3 if the files themselves cannot be loaded.
set -e
shopt -s nullglob
home=$(mktemp -d)
mkdir -p "$home"/{data,datalog}/version-2
# The server writes a snapshot, which may have the name of an existing one. It never writes into an existing log.
snapshots=(/data/version-2/snapshot.*)
if ((${#snapshots[@]} == 0)); then echo 'it has no snapshot' >&2; exit 3; fi
cp "${snapshots[@]}" "$home/data/version-2"
for log in /datalog/version-2/log.*; do ln -s "$log" "$home/datalog/version-2"; done
# No session expires within the first tick.
cat >"$home/zoo.cfg" <<END
dataDir=$home/data
dataLogDir=$home/datalog
clientPortAddress=127.0.0.1
clientPort=2181
tickTime=36000000
admin.enableServer=false
4lw.commands.whitelist=srvr,dump
END
ZK_SERVER_HEAP=$1 SERVER_JVMFLAGS=$3 JMXDISABLE=true ZOO_LOG_DIR=$home \
  zkServer.sh start-foreground "$home/zoo.cfg" >"$home/output" 2>&1 &
server=$!
trap 'kill -9 $server 2>/dev/null' EXIT
query() { timeout "$2" bash -c "exec 3<>/dev/tcp/127.0.0.1/2181 && printf $1 >&3 && cat <&3" 2>/dev/null; }
until query srvr 5 | grep '^Zxid: '; do
  if ! kill -0 $server 2>/dev/null; then
    status=0
    wait $server || status=$?
    # The kernel kills a server without a message if the host runs out of memory.
    if ((status == 137)) || grep -qE 'OutOfMemory|insufficient memory|Could not reserve' "$home/output"; then
      echo "the temporary server ran out of memory, or was killed. Its heap was $1 MB" >&2
      exit 1
    fi
    grep -E 'Exception|Error' "$home/output" | tail -n 1 >&2
    if grep -q 'No space left' "$home/output"; then exit 1; else exit 3; fi
  fi
  if ((SECONDS > $2)); then echo "its data was not loaded within $2 seconds" >&2; exit 1; fi
  sleep 0.2
done
query dump 60 >"$home/dump"
grep -q '^ephemeral nodes dump' "$home/dump"
sed -n '/^ephemeral nodes dump/q; s/^\t\(0x[0-9a-f]*\)$/Session: \1/p' "$home/dump" | tee "$home/sessions"
echo "Sessions: $(wc -l <"$home/sessions")"
for log in /datalog/version-2/log.*; do stat -c 'Written: %Y' "$log"; done | sort | tail -n 1
echo "Epoch: $(grep -xE '[0-9]+' /data/version-2/acceptedEpoch 2>/dev/null || echo 0)"
