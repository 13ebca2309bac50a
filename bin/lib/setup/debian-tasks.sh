#!/bin/bash
# debian-tasks.sh <function> <argument>...: the parts of the set-up that install or unpack Debian packages.
set -euo pipefail

# shellcheck source=../debian.sh
. "$(dirname "${BASH_SOURCE[0]}")/../debian.sh"

# install_packages <package>...
install_packages() {
  export DEBIAN_FRONTEND=noninteractive
  # The tests start their own sshd. The package's service would listen on all addresses; this file is Debian's switch.
  if [[ " $* " == *' openssh-server '* ]]; then
    mkdir -p /etc/ssh
    echo 'Made by bin/setup of zkd: remove this file to let the service start.' >/etc/ssh/sshd_not_to_be_run
  fi
  # An earlier run may have been interrupted during an installation.
  dpkg --configure -a
  # One unreachable source does not matter as long as the packages are found.
  apt-get update -qq || true
  apt-get -o DPkg::Lock::Timeout=120 install --yes --no-install-recommends "$@"
}

# unpack_from_release <dir> <release> <package>...: unpacks these packages of a Debian release into <dir>/root.
unpack_from_release() {
  local dir=$1 release=$2
  shift 2
  private_apt "$dir" "$release"
  download_packages "$dir" "$@"
  unpack_packages "$dir/root" "$dir"/debs/*.deb
}

# install_docker_cli <dir>: unpacks only the client. In older releases its package contains the engine, and installing
# that would start a second one.
install_docker_cli() {
  local dir=$1 package=docker.io
  cd "$dir"
  apt-get update -qq || true
  if apt-cache show docker-cli >/dev/null 2>&1; then package=docker-cli; fi
  apt-get download -qq "$package"
  unpack_packages "$dir/root" "$dir"/*.deb
  install -m 755 "$dir/root/usr/bin/docker" /usr/local/bin/docker
}

"$@"
