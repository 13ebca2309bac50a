# Starts ZooKeeper in a pod, as process 1. The files of the ConfigMap are in /chart.
set -e
mkdir -p "$DATA_FOLDER" "$ZOOCFGDIR"
[ -f "$DATA_FOLDER/myid" ] || echo $((${HOSTNAME##*-} + 1)) >"$DATA_FOLDER/myid"
sed "s/@POD_IP@/$POD_IP/" /chart/zoo.cfg >"$ZOOCFGDIR/$ZOOCFG"
sed "s/\"INFO\"/\"$ZOO_LOG_LEVEL\"/" /conf/logback.xml >"$ZOOCFGDIR/logback.xml"
exec zkServer.sh start-foreground
