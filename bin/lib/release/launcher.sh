#!/bin/sh
# Starts zkd with the Node.js of its archive. That Node.js is not put on PATH, which the user's commands inherit.
zkd_launcher=$0
case $zkd_launcher in */*) ;; *) zkd_launcher=./$zkd_launcher ;; esac
while [ -L "$zkd_launcher" ]; do
  zkd_link=$(readlink -- "$zkd_launcher")
  case $zkd_link in
    /*) zkd_launcher=$zkd_link ;;
    *) zkd_launcher=${zkd_launcher%/*}/$zkd_link ;;
  esac
done
exec "${zkd_launcher%/*}/../libexec/node" -- "${zkd_launcher%/*}/../libexec/zkd/bin/run.js" "$@"
