#!/usr/bin/env bash
# npm run record: records the pictures of the README, docs/demo.svg and docs/ui.png, from a real run. It needs a
# container engine, the ports 2181 to 2183, termtosvg and Chromium (apt-get install termtosvg chromium-headless-shell).
# Without an image registry, set ZKD_CLUSTER_IMAGE.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
# The recording shows what a new user sees, and other variables of this machine would add notes to the output.
for variable in "${!ZKD_@}"; do
  [ "$variable" = ZKD_CLUSTER_IMAGE ] || unset "$variable"
done
export ZKD_CLUSTER=demo

zkd() {
  node "$root/bin/run.js" "$@"
}

# Types the command $2 as a person would, and runs it. Fails unless it exits with the code $1.
show() {
  local expected=$1 command=$2 actual=0 index
  printf '\e[32m$\e[0m '
  for ((index = 0; index < ${#command}; index++)); do
    sleep 0.04
    printf '%s' "${command:index:1}"
  done
  sleep 0.4
  echo
  eval "$command" || actual=$?
  [ "$actual" -eq "$expected" ]
  sleep 2.5
}

# Starts a service, and lets a process hold a lock until the file $1 exists. The ensemble's image stands in for the
# service's, so that no other image is needed.
start_clients() {
  local image
  image=$(docker inspect --format '{{.Config.Image}}' "zkd-$ZKD_CLUSTER-1")
  zkd containers run --service billing --replicas 2 --port 80 --stop-timeout 1s --wait "$image" sleep 600
  # shellcheck disable=SC2016
  zkd lock run /locks/migrate -- sh -c 'touch "$0.held"; until [ -e "$0" ]; do sleep 0.2; done' "$1" &
  until [ -e "$1.held" ]; do
    kill -0 $!
    sleep 0.2
  done
}

# Runs inside the recorded terminal. Creates the file $1 if every command has succeeded.
play() {
  local point
  show 0 'zkd cluster up'
  start_clients "$1.release" >/dev/null 2>&1
  printf '\e[90m# Meanwhile, a service has started, and a migration has taken a lock.\e[0m\n'
  show 0 'zkd containers ls'
  show 0 'zkd lock inspect'
  touch "$1.release"
  wait
  clear
  show 0 'zkd znode create /app/color blue --parents'
  show 0 'zkd cluster fault kill leader'
  show 0 'zkd znode get /app/color'
  show 0 'zkd doctor | sed -n 1,3p'
  show 0 'zkd cluster up demo'
  clear
  show 0 'zkd znode rm /app --recursive --yes'
  show 0 'zkd znode restore /app --deleted --dry-run'
  point=$(zkd znode restore /app --deleted --dry-run 2>&1 | grep -o -e '--before 0x[0-9a-f]*' | tail -n 1)
  show 0 "zkd znode restore /app --deleted $point --yes"
  show 0 'zkd znode get /app/color'
  touch "$1"
}

record() {
  if ! command -v termtosvg >/dev/null; then
    echo 'termtosvg is not installed.' >&2
    exit 1
  fi
  local filter="label=zkd.cluster=$ZKD_CLUSTER" existing
  existing=$(docker ps --all --quiet --filter "$filter" && docker volume ls --quiet --filter "$filter")
  if [ -n "$existing" ]; then
    echo "An ensemble named $ZKD_CLUSTER exists. The recording needs that name, and would remove the ensemble." >&2
    exit 1
  fi
  folder=$(mktemp -d)
  trap 'zkd cluster down --services --volumes --force --quiet; rm -r "$folder"' EXIT
  env -u CI -u NO_COLOR TERM=xterm termtosvg "$folder/demo.svg" --command "bash '$0' play '$folder/complete'" \
    --screen-geometry 104x24 --template window_frame --min-frame-duration 60 --max-frame-duration 3000 \
    --loop-delay 3000
  if [ ! -e "$folder/complete" ]; then
    echo 'A command has failed, so docs/demo.svg was not replaced.' >&2
    exit 1
  fi
  mv "$folder/demo.svg" "$root/docs/demo.svg"
  node "$root/bin/lib/record-ui.js"
}

"${@:-record}"
