#!/bin/bash
# npm run test:second-machine [-- PATH...]: runs all tests on a machine that differs from this one.
#
# That machine is a set of private namespaces, with its own engine and a copy of the working tree. It keeps its images
# and its cache for the next run. boot.sh has the differences.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
repository=$(cd "$here/../../../.." && pwd)
# shellcheck source=../../../../bin/lib/debian.sh
. "$repository/bin/lib/debian.sh"

cache=$(realpath --canonicalize-missing "$cache")
export MACHINE=$cache/second-machine
export NODE_FOLDER=$cache/node/26
checkout=$MACHINE/zkd

# runc needs the C library of its own release, and a locale has to be compiled for that library.
PACKAGES=(docker.io docker-cli docker-buildx containerd runc tini-static libseccomp2 libc6 libc-bin libc-l10n locales)

fail() {
  echo "error: $1" >&2
  exit "$2"
}

lock_machine() {
  mkdir -p "$MACHINE"
  exec 9>"$MACHINE/lock"
  flock --nonblock 9 || fail 'the second machine is already running; wait until that run has finished' 4
}

# The second machine sees the programs of this one, and could not keep a package that it installs.
prepare_this_machine() {
  node "$repository/bin/lib/setup/main.js" --yes --with-tests
  if ! command -v slirp4netns >/dev/null; then
    bash "$repository/bin/lib/setup/debian-tasks.sh" install_packages slirp4netns
  fi
}

# Every run takes the newest versions, so that the machine does not become a second fixed specification.
download_programs() {
  rm -rf "$MACHINE/programs"
  bash "$repository/bin/lib/setup/debian-tasks.sh" unpack_from_release "$MACHINE/programs" sid "${PACKAGES[@]}"
  PATH=$NODE_FOLDER/bin:$PATH npm install --global --prefix "$MACHINE/programs/npm" --loglevel error npm@latest
}

copy_working_tree() {
  mkdir -p "$checkout"
  find "$checkout" -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -rf {} +
  git -C "$repository" ls-files -z --cached --others --exclude-standard |
    tar --create --directory "$repository" --null --files-from - --ignore-failed-read .git |
    tar --extract --directory "$checkout"
}

make_home() {
  rm -rf "${MACHINE:?}/home"
  cp --recursive --no-preserve=mode "$here/home" "$MACHINE/home"
  chmod --recursive go-w "$MACHINE/home"
  # These files may name the only mirrors that this network can reach.
  for file in .npmrc .condarc; do
    if [[ -f ~/$file ]]; then cp ~/"$file" "$MACHINE/home/"; fi
  done
}

if [[ $(id -u) != 0 ]] || ! command -v apt-get >/dev/null; then
  fail 'the second machine needs root on Debian or Ubuntu' 5
fi
if [[ $cache/ == /tmp/* || $cache/ == /run/* ]]; then
  fail 'the second machine has its own /tmp and /run; set ZKD_CACHE_DIR to a folder outside them' 2
fi
lock_machine
prepare_this_machine
download_programs
copy_working_tree
make_home
cd "$checkout"
# If this script is killed, the init process of the namespaces dies, and the kernel ends everything in them.
setpriv --pdeathsig KILL unshare --pid --mount --fork --kill-child --mount-proc \
  bash test/support/machines/namespaces/connect.sh bash test/support/machines/second/boot.sh \
  npm run test:all -- "$@" 9>&-
