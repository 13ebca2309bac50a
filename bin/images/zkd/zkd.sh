#!/bin/sh
# The command zkd in the image. A user that the image does not know has the home folder /, which is not writable.
if [ "${HOME:-/}" = / ]; then export HOME=/tmp; fi
exec node -- /opt/zkd/bin/run.js "$@"
