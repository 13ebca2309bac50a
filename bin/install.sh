#!/bin/sh
# Installs or upgrades zkd from the archive of a release. It needs neither root nor Node.js.
set -eu

# A release fills in the address of its files.
from=''
prefix=''

usage() {
  cat <<'TEXT'
Usage: sh install.sh [--from URL|FOLDER] [--prefix FOLDER]

  --from    where the archives and SHA256SUMS are
            (default: the release of this script, or else the script's folder)
  --prefix  where bin/zkd and lib/zkd are created
            (default: ~/.local, and /usr/local for root)

Each version has its own folder in lib/zkd, so an upgrade does not disturb a
running zkd. To uninstall zkd, remove bin/zkd and lib/zkd.
TEXT
}

fail() {
  printf 'install.sh: %s\n' "$1" >&2
  exit "${2:-1}"
}

has() { command -v "$1" >/dev/null; }

read_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      --from=* | --prefix=*)
        argument=$1
        shift
        set -- "${argument%%=*}" "${argument#*=}" "$@"
        continue
        ;;
      --from | --prefix) [ -n "${2:-}" ] || fail "$1 needs a value" 2 ;;
      -h | --help) usage && exit 0 ;;
      *) fail "unknown argument $1; see --help" 2 ;;
    esac
    if [ "$1" = --from ]; then from=$2; else prefix=$2; fi
    shift 2
  done
  [ -n "$from" ] || from=$(dirname -- "$0")
  [ -n "$prefix" ] || prefix=$(default_prefix)
  case $prefix in /*) ;; *) prefix=$PWD/$prefix ;; esac
  from=${from%/}
  prefix=${prefix%/}
}

default_prefix() {
  if [ "$(id -u)" = 0 ]; then echo /usr/local; else printf '%s\n' "${HOME:?is not set, so pass --prefix}/.local"; fi
}

find_platform() {
  system=$(uname -s)-$(uname -m)
  case $system in
    Linux-x86_64) echo linux-x64 ;;
    Linux-aarch64 | Linux-arm64) echo linux-arm64 ;;
    Darwin-x86_64) echo darwin-x64 ;;
    Darwin-arm64) echo darwin-arm64 ;;
    *) fail "there is no archive for $system. Install the npm package of zkd instead, which needs Node.js" ;;
  esac
}

# download NAME: copies a file of the release into the work folder.
download() {
  case $from in
    *://*)
      if has curl; then
        curl --fail --silent --show-error --location --retry 2 --connect-timeout 30 --speed-time 30 \
          --output "$work/$1" "$from/$1"
      elif has wget; then
        wget -q -T 30 -O "$work/$1" "$from/$1"
      else
        fail 'neither curl nor wget is installed'
      fi
      ;;
    *) cp -- "$from/$1" "$work/$1" ;;
  esac
}

checksum_of() {
  if has sha256sum; then sha256sum; else shasum -a 256; fi <"$1" | cut -d ' ' -f 1
}

# Sets $archive and $checksum to the entry of SHA256SUMS for this platform.
find_archive() {
  download SHA256SUMS || fail "cannot get SHA256SUMS from $from"
  while read -r checksum archive; do
    case $archive in
      */*) ;;
      zkd-*-"$platform".tar.gz) return 0 ;;
    esac
  done <"$work/SHA256SUMS"
  fail "$from has no archive for $platform"
}

# is_working FOLDER: zkd caches only the code that its first start has used, so this start gets a cache of its own.
is_working() { XDG_CACHE_HOME=$work/cache "$1/bin/zkd" --version >/dev/null; }

# Prints a text for use between double quotes.
escape() { printf '%s\n' "$1" | sed 's/["$`\\]/\\&/g'; }

# write_command FOLDER: prints a script that starts this version. It is faster than a link, which the launcher follows.
write_command() {
  libexec=$(escape "$1/libexec")
  cat <<'SCRIPT'
#!/bin/sh
# dash drops variables with names such as db.url, so zkd gets them in one that it keeps. Linux limits its length.
if LC_ALL=C command -p grep -qsvz '^[A-Za-z_][A-Za-z0-9_]*=' /proc/$$/environ 2>/dev/null; then
  zkd_dropped=$(LC_ALL=C command -p grep -avz '^[A-Za-z_][A-Za-z0-9_]*=' /proc/$$/environ | command -p base64)
  if [ ${#zkd_dropped} -lt 130000 ]; then export ZKD_DROPPED_VARIABLES="$zkd_dropped"; fi
fi
SCRIPT
  printf 'exec "%s/node" -- "%s/zkd/bin/run.js" "$@"\n' "$libexec" "$libexec"
}

# unpack FOLDER: creates the folder of a version, but only if that version is intact and runs here.
unpack() {
  download "$archive" || fail "cannot get $archive from $from"
  [ "$(checksum_of "$work/$archive")" = "$checksum" ] ||
    fail "$archive is damaged: its checksum differs from that in SHA256SUMS. Nothing was changed"
  tar -x -z -o -f "$work/$archive" -C "$work" || fail "cannot unpack $archive. Nothing was changed"
  requirements='Linux with glibc 2.28, libstdc++ and libatomic, or macOS 13.5'
  is_working "$work/$name" || fail "zkd does not run here. It needs $requirements. Nothing was changed"
  # Another installer may have been faster.
  [ -d "$1" ] || mv "$work/$name" "$1"
}

main() {
  read_arguments "$@"
  platform=$(find_platform)
  has sha256sum || has shasum || fail 'neither sha256sum nor shasum is installed'
  umask 022
  if ! mkdir -p "$prefix/bin" "$prefix/lib/zkd" || [ ! -w "$prefix/bin" ] || [ ! -w "$prefix/lib/zkd" ]; then
    fail "cannot write to $prefix; pass another folder to --prefix"
  fi
  [ ! -d "$prefix/bin/zkd" ] || fail "$prefix/bin/zkd is a folder"
  # A killed installer leaves its work folder. One from today may belong to a running installer.
  find "$prefix/lib/zkd/." -maxdepth 1 -name '.install.*' -mtime +0 -exec rm -rf {} + || true
  work=$(mktemp -d "$prefix/lib/zkd/.install.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 130' INT
  trap 'exit 143' HUP TERM

  find_archive
  name=${archive%.tar.gz}
  # A running zkd loads more files later, so a folder is never overwritten, not even by another build of its version.
  folder=$prefix/lib/zkd/$name-$(printf '%.8s' "$checksum")
  [ -d "$folder" ] || unpack "$folder"
  is_working "$folder" || fail "$folder is damaged. Remove it, and run this script again"
  write_command "$folder" >"$work/zkd"
  chmod 755 "$work/zkd"
  mv -f "$work/zkd" "$prefix/bin/zkd"

  printf 'Installed %s as %s\n' "$name" "$prefix/bin/zkd"
  found=$(command -v zkd || true)
  [ "$found" != "$prefix/bin/zkd" ] || return 0
  [ -z "$found" ] || printf 'Your PATH selects another zkd: %s\n' "$found"
  quoted=$(escape "$prefix/bin")
  # shellcheck disable=SC2016 # the user's shell expands it
  printf 'To use it, run this line, and add it to the profile of your shell:\n  export PATH="%s:$PATH"\n' "$quoted"
}

# This call comes last, so that a truncated download of this script does nothing.
main "$@"
