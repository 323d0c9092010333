#!/usr/bin/env bash
# Installs the missing Debian 12 packages that Overwatch needs, without prompting.
#
#   config/install_packages.sh          build and runtime dependencies
#   config/install_packages.sh trial    those, plus the quickstart's faster compiler and Python
#   config/install_packages.sh release  those, plus the RocksDB source for a release build
#   config/install_packages.sh package  those, plus the Debian packaging tools
#   config/install_packages.sh tests    those, plus the test dependencies
#   config/install_packages.sh tidy     like tests, plus the linters
#
# Exit codes: 0 everything is installed; 1 a package could not be installed; 2 invalid arguments.
set -euo pipefail

# Seconds to wait for another program that holds apt's lock.
readonly lock_timeout=600
# Attempts of one apt-get run, and seconds between them: mirrors and locks are often away for a moment only.
readonly tries=5
readonly pause=6

readonly build_packages=(
  g++ cmake ninja-build ccache pkg-config curl
  libcaf-dev libboost-json1.81-dev libspdlog-dev librocksdb-dev dpkg-dev libcli11-dev libcurl4-openssl-dev libssl-dev
  libsodium-dev libsqlite3-dev
  libtcmalloc-minimal4 libhowardhinnant-date-dev liblua5.4-dev libzstd-dev zlib1g-dev tzdata
)
# The Raft library that Debian 12 has is older, and loses acknowledged entries. Debian 13 has a newer one; for 12 it is
# in backports.
readonly raft_package=libraft-dev
readonly raft_version=0.22
# Debian's binary of CivetWeb has neither TLS nor IPv6, and no way to take a connection back. Its source has: it is
# compiled with ours (http/civetweb).
readonly civetweb_directory=/usr/local/src/civetweb
# Debian's binary of RocksDB has its assertions in it, which cost a fifth of the rate. What users run has
# none: it is compiled from the source.
readonly rocksdb_directory=/usr/local/src/rocksdb
readonly trial_packages=(clang python3) # the quickstart runs a Python worker
readonly package_packages=(debhelper)
readonly test_packages=("${trial_packages[@]}" libclang-rt-dev libgtest-dev libgmock-dev librapidcheck-dev
  python3-pip python3-setuptools python3-wheel git)
# A missing one makes its test skip, so failing to install it is only a warning. `prometheus` brings promtool,
# `prometheus-alertmanager` takes alerts, `libfaketime` sets the clock of one process, `iproute2` and `nftables` make
# and cut the links of test hosts, `chromium` shows the page, `debootstrap` makes a system to install into, `lintian` judges
# packages, `monitoring-plugins-basic` has Nagios plugins. The scenario tests use `nginx`, `postgresql` and the SMTP server
# `python3-aiosmtpd`.
readonly optional_test_packages=(prometheus prometheus-alertmanager libfaketime iproute2 nftables chromium
  "${package_packages[@]}" debootstrap lintian monitoring-plugins-basic nginx postgresql python3-aiosmtpd)
readonly tidy_packages=(clang-format clang-tidy-22 shellcheck mypy) # 22 is among the security updates

usage() {
  sed -n '2,11s/^# \{0,1\}//p' "$0"
}

fail() {
  printf 'install_packages: %s\n' "$*" >&2
  exit 1
}

is_installed() {
  [[ $(dpkg-query --show --showformat '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]
}

# Prints those of its arguments that are not installed.
missing_of() {
  local package
  for package in "$@"; do
    is_installed "$package" || printf '%s\n' "$package"
  done
}

# Fills `as_root` with what has to stand before a command that changes the system.
find_root() {
  as_root=()
  [[ $(id -u) -eq 0 ]] && return
  if ! command -v sudo >/dev/null; then
    fail "these packages are missing: $*. Run as root, or install them: apt-get install $*"
  elif sudo -n true 2>/dev/null; then
    as_root=(sudo -n)
  elif [[ -t 0 ]]; then
    as_root=(sudo) # sudo itself may ask for the password, once
  else
    fail "these packages are missing and sudo requires a password: $*. Run: sudo apt-get install $*"
  fi
}

apt() {
  local try
  for ((try = 1; ; ++try)); do
    if "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 \
      apt-get -qq -o "DPkg::Lock::Timeout=$lock_timeout" -o Dpkg::Use-Pty=0 "$@" </dev/null; then
      return 0
    fi
    ((try < tries)) || return 1
    printf 'install_packages: apt-get %s failed; trying again in %d s (%d of %d)\n' "$1" "$pause" "$try" "$tries" >&2
    sleep "$pause"
  done
}

# True when apt's lists know a version of every package named.
lists_know() {
  local package
  for package in "$@"; do
    apt-cache show "$package" >/dev/null 2>&1 || return 1
  done
}

# Installs the packages named. Lists are fetched only when they do not know a package or are too old to
# find its file.
install() {
  local fresh=no
  if ! lists_know "$@"; then
    apt update || return 1
    fresh=yes
    lists_know "$@" || return 1
  fi
  printf 'install_packages: installing %s\n' "$*" >&2
  apt install --yes --no-install-recommends "$@" >/dev/null && return 0
  [[ $fresh == no ]] || return 1
  apt update && apt install --yes --no-install-recommends "$@" >/dev/null
}

# Some packages start servers when they are installed; the tests want their programs alone. Debian's
# policy hook keeps services from starting while it is there; afterwards the units of the new packages are disabled.
install_without_services() {
  local policy=/usr/sbin/policy-rc.d package
  if [[ ! -e $policy ]]; then
    # shellcheck disable=SC2064 # the values of now: the locals are gone when the script ends
    trap "${as_root[*]} rm -f $policy" EXIT
    printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null
    "${as_root[@]}" chmod 755 "$policy"
  fi
  install "$@" || return 1
  command -v systemctl >/dev/null || return 0 # without an init system there is nothing to disable
  for package in "$@"; do
    case $package in
      prometheus* | nginx | postgresql) "${as_root[@]}" systemctl disable --quiet "$package.service" || true ;;
    esac
  done
}

raft_is_installed() {
  local version
  version=$(dpkg-query --show --showformat '${Version}' "$raft_package" 2>/dev/null) || return 1
  [[ -n $version ]] && dpkg --compare-versions "$version" ge "$raft_version"
}

# Prints the newest version of the Raft library that apt's lists know and that is new enough.
known_raft() {
  local version newest=
  while read -r version; do
    dpkg --compare-versions "$version" ge "$raft_version" || continue
    [[ -n $newest ]] && dpkg --compare-versions "$version" le "$newest" || newest=$version
  done < <(apt-cache madison "$raft_package" 2>/dev/null | cut -d'|' -f2 | tr -d ' ')
  printf '%s' "$newest"
}

# Prints the backports suite as a source for apt, made from the machine's own entry of Debian's main archive.
backports() {
  local here codename uri
  here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
  codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  # shellcheck disable=SC2016 # the variable is apt's
  uri=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' \
    "Codename: $codename" 'Component: main' | head -n 1)
  [[ -n $uri ]] || return 1
  "$here/packaging/backports_source.sh" "$codename" "$uri" /etc/apt/sources.list /etc/apt/sources.list.d/*.list \
    /etc/apt/sources.list.d/*.sources
}

add_backports() {
  local source extension=sources
  source=$(backports) || return 1
  [[ $source != deb\ * ]] || extension=list
  printf 'install_packages: adding the backports repository for %s %s\n' "$raft_package" "$raft_version" >&2
  printf '%s\n' "$source" |
    "${as_root[@]}" tee "/etc/apt/sources.list.d/overwatch-backports.$extension" >/dev/null
}

install_raft() {
  local version
  version=$(known_raft)
  if [[ -z $version ]]; then
    apt update || return 1
    version=$(known_raft)
  fi
  if [[ -z $version ]]; then
    add_backports && apt update || return 1
    version=$(known_raft)
  fi
  [[ -n $version ]] || return 1
  printf 'install_packages: installing %s %s\n' "$raft_package" "$version" >&2
  apt install --yes --no-install-recommends "$raft_package=$version" "libraft0=$version" >/dev/null
}

# fetch_source PACKAGE DIRECTORY: unpacks Debian's source package there. The list of sources that this needs is a file of
# its own, for these two calls only.
fetch_source() {
  local work list extension=sources options
  list=$(backports | sed 's/-backports//; s/^Types: deb$/Types: deb-src/; s/^deb /deb-src /') || return 1
  work=$(mktemp -d)
  mkdir -p "$work/lists/partial" "$work/cache/archives/partial"
  [[ $list != deb-src\ * ]] || extension=list
  printf '%s\n' "$list" >"$work/source.$extension"
  options=(-qq -o "Dir::Etc::SourceList=$work/source.$extension" -o Dir::Etc::SourceParts=/dev/null
    -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache" -o "APT::Sandbox::User=$(id -un)")
  printf 'install_packages: fetching the source of %s\n' "$1" >&2
  (cd "$work" && apt-get "${options[@]}" update && apt-get "${options[@]}" source "$1") >/dev/null &&
    "${as_root[@]}" mkdir -p "${2%/*}" &&
    "${as_root[@]}" cp -r "$work/$1"-*/ "$2"
  rm -rf "$work"
}

# has_source PACKAGE DIRECTORY FILE: the same, unless FILE is there already; false when it is not there afterwards.
has_source() {
  [[ ! -e $2/$3 ]] || return 0
  find_root "the source of $1"
  fetch_source "$1" "$2" || true # what counts is what is there afterwards
  [[ -e $2/$3 ]] && return 0
  printf 'install_packages: could not fetch the source package %s of Debian 12; see the apt-get output above. %s\n' "$1" \
    "To do it manually, run apt-get source $1 and move the unpacked directory to $2" >&2
  return 1
}

main() {
  local wanted=("${build_packages[@]}") optional=() missing
  case "${1:-}" in
    "" | release) ;;
    trial) wanted+=("${trial_packages[@]}") ;;
    package) wanted+=("${package_packages[@]}") ;;
    tests)
      wanted+=("${test_packages[@]}")
      optional=("${optional_test_packages[@]}")
      ;;
    tidy)
      wanted+=("${test_packages[@]}" "${tidy_packages[@]}")
      optional=("${optional_test_packages[@]}")
      ;;
    -h | --help)
      usage
      exit 0
      ;;
    *)
      usage >&2
      exit 2
      ;;
  esac

  # Node.js often comes from elsewhere, and then brings npm.
  if ((${#optional[@]} > 0)) && ! command -v npm >/dev/null; then
    optional+=(nodejs npm)
  fi

  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    fail "this is not a Debian system. Debian 12 is needed, with: ${wanted[*]}"
  fi

  mapfile -t missing < <(missing_of "${wanted[@]}")
  if ((${#missing[@]} > 0)); then
    find_root "${missing[@]}"
    install "${missing[@]}" || true # what counts is what is there afterwards
    mapfile -t missing < <(missing_of "${missing[@]}")
    ((${#missing[@]} == 0)) ||
      fail "could not install: ${missing[*]}. They are in Debian 12 (bookworm, main); see the apt-get output above."
  fi

  if ! raft_is_installed; then
    find_root "$raft_package"
    install_raft || true # as above
    raft_is_installed ||
      fail "could not install $raft_package $raft_version or newer. It is in Debian 13, and in backports of Debian 12:" \
        "add that suite to apt's sources and run: apt-get install -t bookworm-backports $raft_package"
  fi

  has_source civetweb "$civetweb_directory" src/civetweb.c || exit 1
  if [[ ${1:-} == release ]]; then
    has_source rocksdb "$rocksdb_directory" include/rocksdb/db.h || printf 'install_packages: without the RocksDB source, the node will be slower\n' >&2
  fi

  ((${#optional[@]} > 0)) || return 0
  mapfile -t missing < <(missing_of "${optional[@]}")
  if ((${#missing[@]} > 0)); then
    find_root "${missing[@]}"
    install_without_services "${missing[@]}" ||
      printf 'install_packages: could not install %s; the tests that use it will be skipped\n' "${missing[*]}" >&2
  fi
}

main "$@"
