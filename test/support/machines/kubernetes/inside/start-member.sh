# Starts ZooKeeper in a pod. The files of the ConfigMap are in /chart.
set -e
id=$((${HOSTNAME##*-} + 1))
mkdir -p "$DATA_FOLDER"
if [ "$WRITES_ID" = always ] || [ -z "$(ls -A "$DATA_FOLDER")" ]; then echo "$id" >"$DATA_FOLDER/myid"; fi
mkdir -p "$ZOOCFGDIR"
config=$ZOOCFGDIR/$ZOOCFG
sed "s/@POD_IP@/$POD_IP/" /chart/zoo.cfg >"$config"
if [ "$OWN_HOST" ]; then sed -i "s/^server\.$id=[^:]*/server.$id=$OWN_HOST/" "$config"; fi
if [ "$DYNAMIC_FILE" ]; then
  grep '^server\.' "$config" >"$DYNAMIC_FILE"
  sed -i '/^server\./d' "$config"
  echo "dynamicConfigFile=$DYNAMIC_FILE" >>"$config"
fi
sed "s/\"INFO\"/\"$ZOO_LOG_LEVEL\"/" /conf/logback.xml >"$ZOOCFGDIR/logback.xml"
if [ "$FIRST_PROCESS" = java ]; then exec zkServer.sh start-foreground; fi
set -x
zkServer.sh start-foreground &
trap 'kill $!; wait $!' TERM
wait $!
