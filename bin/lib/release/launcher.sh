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
# dash drops variables with names such as db.url, so zkd gets them in one that it keeps. Linux limits its length.
if LC_ALL=C command -p grep -qsvz '^[A-Za-z_][A-Za-z0-9_]*=' /proc/$$/environ 2>/dev/null; then
  zkd_dropped=$(LC_ALL=C command -p grep -avz '^[A-Za-z_][A-Za-z0-9_]*=' /proc/$$/environ | command -p base64)
  if [ ${#zkd_dropped} -lt 130000 ]; then
    export ZKD_DROPPED_VARIABLES="$zkd_dropped"
  else
    echo 'Warning: Variables with names such as db.url exceed 96 KB in total, so commands may not get any of them' >&2
  fi
fi
exec "${zkd_launcher%/*}/../libexec/node" -- "${zkd_launcher%/*}/../libexec/zkd/bin/run.js" "$@"
