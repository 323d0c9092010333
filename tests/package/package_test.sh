#!/usr/bin/env bash
# The Debian packages, as people use them: made from what is built, judged by lintian, installed into a fresh system of
# this machine's Debian release, used, upgraded, removed and purged there.
#
#   package_test.sh BUILD BASE
#
# BUILD is the build directory. BASE is a folder for the fresh system: what is there is used again.
# Exit codes: 0 passed, 77 skipped (the last line says why), anything else failed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly project=$here/../..
codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
readonly codename

skip() {
  printf 'skipped: %s\n' "$*"
  exit 77
}

fail() {
  printf 'FAILED: %s\n' "$*" >&2
  exit 1
}

step() {
  printf '== %s (%d s)\n' "$*" "$SECONDS"
}

need() {
  local program
  (($(id -u) == 0)) || skip "only root can install packages into a system of its own"
  for program in mmdebstrap dh patchelf lintian ip unshare; do
    command -v "$program" >/dev/null || skip "$program is not installed"
  done
  unshare --net --pid --mount --fork true 2>/dev/null || skip "this machine lets nobody make namespaces"
  # shellcheck disable=SC2016 # the variable is apt's
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' \
    "Codename: $codename" 'Component: main' | head -n 1)
  [[ -n $mirror ]] || skip "apt knows no mirror of Debian $codename: run apt-get update"
}

make_base() {
  local made=$base.new
  [[ ! -e $base/etc/debian_version ]] || return 0
  rm -rf -- "$made"
  mkdir -p -- "$made"
  mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io "$codename" "$made" "$mirror" >"$work/base.log" 2>&1 || {
    tail -n 5 "$work/base.log"
    return 1
  }
  rm -rf -- "$base"
  mv -- "$made" "$base"
}

# A copy of a package with a later version.
make_newer() {
  local tree=$work/newer
  dpkg-deb --raw-extract "$1" "$tree"
  sed -i 's/^Version: .*/Version: 9.0/' "$tree/DEBIAN/control"
  dpkg-deb -Znone --root-owner-group --build "$tree" "$root/newer.deb" >/dev/null
  rm -rf -- "$tree"
}

# Runs apt as people do, without anybody who could answer a question.
apt_in_root() {
  chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C apt-get -o Dpkg::Use-Pty=0 --yes "$@" \
    </dev/null >"$work/apt.log" 2>&1 || {
    tail -n 30 "$work/apt.log"
    fail "apt-get $* failed"
  }
}

# A part of `usage.sh` in the system, which has a loopback of its own: no port there is one of this machine.
use() {
  # shellcheck disable=SC2016 # the variables are those of the inner shell
  unshare --net --pid --mount --fork --kill-child bash -c '
    ip link set lo up && mount -t proc proc "$1/proc" && exec chroot "$1" /bin/bash /usage.sh "$2"' \
    use "$root" "$1" || fail "$1 in the system where the package is installed"
}

missing() {
  local path
  for path in "$@"; do
    [[ ! -e $root/$path && ! -L $root/$path ]] || fail "/$path is still there"
  done
}

there() {
  local path
  for path in "$@"; do
    [[ -e $root/$path || -L $root/$path ]] || fail "/$path is missing"
  done
}

# The library is left out: debug builds of it have so many sections that lintian reads them for minutes.
judge() {
  lintian --fail-on error "$work"/packages/overwatch_*.deb >"$work/lintian.log" 2>&1 || {
    cat "$work/lintian.log"
    return 1
  }
}

main() {
  if (($# != 2)); then
    sed -n '2,9s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    return 2
  fi
  need
  base=$2
  mkdir -p -- "${base%/*}"
  work=$(mktemp -d "${base%/*}/run.XXXXXX")
  root=$work/root
  trap 'rm -rf --one-file-system -- "$work"' EXIT

  step "a fresh Debian $codename, and meanwhile the packages"
  make_base &
  local maker=$!
  # What is tried here is packed once and read once; the symbols of this build are five times as large as the rest.
  DPKG_DEB_COMPRESSOR_TYPE=gzip DPKG_DEB_COMPRESSOR_LEVEL=1 DEB_BUILD_OPTIONS=noautodbgsym \
    "$project/config/package.sh" --only deb --build "$1" --output "$work/packages" --version 0.0.1 >/dev/null || fail "no packages"
  [[ $(dpkg-deb --field "$work"/packages/overwatch_*.deb Built-Using) == *"raft (= "* ]] || fail "Built-Using lacks raft"
  judge &
  local judging=$!
  wait "$maker" || skip "no system could be made from $mirror"

  cp -a -- "$base" "$root"
  cp -- "$work"/packages/overwatch_*.deb "$root/overwatch.deb"
  cp -- "$here/usage.sh" "$root/usage.sh"
  cp -- /etc/resolv.conf "$root/etc/resolv.conf"
  make_newer "$root/overwatch.deb"

  step "install"
  apt_in_root update
  apt_in_root install ./overwatch.deb
  there usr/share/man/man1/overwatch.1.gz usr/share/man/man5/overwatch.conf.5.gz usr/share/doc/overwatch/{README,index,tasks}.md \
    usr/share/bash-completion/completions/overwatch etc/systemd/system/multi-user.target.wants/overwatch.service \
    usr/share/polkit-1/rules.d/overwatch.rules usr/lib/overwatch/libstdc++.so.6 usr/share/doc/overwatch/licenses/gcc.txt
  use first

  step "upgrade, with a port of its own"
  sed -i 's/^; http { port = 8765 }$/http { port = 8899 }/' "$root/etc/overwatch/overwatch.conf"
  apt_in_root install ./newer.deb
  use later

  step "remove"
  apt_in_root remove overwatch
  missing usr/bin/overwatch usr/lib/overwatch usr/lib/systemd/system/overwatch.service
  there var/lib/overwatch/FORMAT etc/overwatch/overwatch.conf
  apt_in_root install ./newer.deb
  use later

  step "purge"
  apt_in_root purge overwatch
  missing var/lib/overwatch etc/overwatch usr/share/doc/overwatch usr/share/man/man1/overwatch.1.gz \
    etc/systemd/system/multi-user.target.wants/overwatch.service

  wait "$judging" || fail "lintian found errors"
  step "done"
}

main "$@"
