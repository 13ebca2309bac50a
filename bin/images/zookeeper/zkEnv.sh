# Sourced by zkServer.sh and zkCli.sh (Debian's, unchanged): where things are and how large the heap is, by the variables ZooKeeper
# documents. Debian's own copy points into /usr/share/java and /etc/zookeeper, which this image does not have.
# shellcheck shell=bash disable=SC2034 # the variables are read by the scripts that source this file

ZOOKEEPER_PREFIX="$(cd "$ZOOBINDIR/.." && pwd)"

# zkServer.sh --config DIR <command>
if [ $# -gt 1 ] && [ "$1" = "--config" ]; then
  ZOOCFGDIR=$2
  shift 2
fi
: "${ZOOCFGDIR:=${ZOO_CONF_DIR:-$ZOOKEEPER_PREFIX/conf}}"

if [ -f "$ZOOCFGDIR/zookeeper-env.sh" ]; then . "$ZOOCFGDIR/zookeeper-env.sh"; fi
: "${ZOOCFG:=zoo.cfg}"
case $ZOOCFG in */*) ;; *) ZOOCFG="$ZOOCFGDIR/$ZOOCFG" ;; esac
if [ -f "$ZOOCFGDIR/java.env" ]; then . "$ZOOCFGDIR/java.env"; fi

: "${ZOO_LOG_DIR:=$ZOOKEEPER_PREFIX/logs}"
if [ -n "$JAVA_HOME" ]; then JAVA="$JAVA_HOME/bin/java"; else JAVA=java; fi

# The archives of archive-classes.sh fit only the same jars in the same order, with no folder before them. None of these jars has a
# logback.xml, so the one in the configuration directory is still the first.
printf -v jars '%s:' "$ZOOKEEPER_PREFIX"/lib/*.jar
CLASSPATH="$jars$ZOOCFGDIR${CLASSPATH:+:$CLASSPATH}"

# Without the archives, Java gets the same options as in the official image. Given options come later and win.
if [[ -z $JAVA_HOME && -f $ZOOKEEPER_PREFIX/classes/client.jsa ]]; then
  SERVER_JVMFLAGS="-XX:SharedArchiveFile=$ZOOKEEPER_PREFIX/classes/server.jsa $SERVER_JVMFLAGS"
  # The command line has ended before the second compiler would pay.
  CLIENT_JVMFLAGS="-XX:SharedArchiveFile=$ZOOKEEPER_PREFIX/classes/client.jsa -XX:TieredStopAtLevel=1 $CLIENT_JVMFLAGS"
fi

export SERVER_JVMFLAGS="-Xmx${ZK_SERVER_HEAP:-1000}m $SERVER_JVMFLAGS"
export CLIENT_JVMFLAGS="-Xmx${ZK_CLIENT_HEAP:-256}m $CLIENT_JVMFLAGS"
