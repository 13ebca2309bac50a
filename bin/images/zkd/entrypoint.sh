#!/bin/bash
# Runs zkd as an ordinary user. If the engine's socket is mounted, the user gets the socket's group; zkd stays root only
# if the socket is for root alone.
set -eu
socket=/var/run/docker.sock
groups=--clear-groups
if [ -S "$socket" ]; then
  case $(stat -c %A "$socket") in
    ????rw*) groups=--groups=$(stat -c %g "$socket") ;;
    *) exec zkd "$@" ;;
  esac
fi
if [ "$(id -u)" != 0 ]; then exec zkd "$@"; fi
if [ "${HOME:-/root}" = /root ]; then export HOME=/tmp; fi
exec setpriv --reuid=1000 --regid=1000 "$groups" --inh-caps=-all --bounding-set=-all --no-new-privs zkd "$@"
