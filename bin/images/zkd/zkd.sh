#!/bin/bash
# The command zkd in the image. Unlike sh, bash passes on variables with names such as db.url.
# Many users have no home folder, and a user that the image does not know has /, which is not writable.
if [[ ${HOME:-/} == / || ! -d $HOME ]]; then export HOME=/tmp; fi
exec node -- /opt/zkd/bin/run.js "$@"
