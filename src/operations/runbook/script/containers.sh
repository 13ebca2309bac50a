#!/bin/bash
# shellcheck disable=SC2154 # `each_folder` sets the variables
## ---- Containers ----

engine() { "${DOCKER[@]}" "$@" </dev/null; }
server_shell() { "${DOCKER[@]}" exec --interactive "$server" bash; }
show_on_server() { show "${DOCKER[@]}" exec "$server" "$@"; }
list_running() { engine container inspect --format '{{if .State.Running}}{{.Name}}{{end}}' "${SERVERS[@]}"; }
stop_servers() { engine stop -t 120 "${SERVERS[@]}" | sed 's/^/Stopped /'; }
start_servers() { engine start "${SERVERS[@]}" | sed 's/^/Started /'; }
check_target() { :; }
open_files() { :; }
close_files() { :; }

## A temporary container has the image, the user and the volumes of the stopped one.
file_shell() {
  "${DOCKER[@]}" run --rm --interactive --network=none --log-driver=none --volumes-from="$server" \
    --user="${USERS[index]}" --entrypoint=bash "${IMAGES[index]}"
}

check_access() {
  local ids
  ids=$(engine container inspect --format '{{printf "%.12s" .Id}}' "${SERVERS[@]}")
  [[ ${ids//$'\n'/ } == "${CONTAINER_IDS[*]}" ]] || fail 'The containers have been replaced. Write a new runbook.'
}

is_up() {
  local running
  running=$(list_running) || exit
  [[ $running ]]
}
