#!/usr/bin/env bash
# Installs the missing Debian packages that Overwatch needs, without prompting.
# GCC, CMake and Node.js are not among them: Debian's are too old, so this script checks the ones on the PATH.
#
#   config/install_packages.sh              build and runtime dependencies
#   config/install_packages.sh trial        those, plus the quickstart's faster compiler and Python
#   config/install_packages.sh package      those, plus the packaging tools
#   config/install_packages.sh tests        like trial, plus what the default tests need
#   config/install_packages.sh all-tests    like tests, plus the servers and frameworks of all other tests
#   config/install_packages.sh tidy         like all-tests, plus the linters
#   config/install_packages.sh cross arm64  only the tools that build packages for arm64
#   config/install_packages.sh clients      only the tools that pack the Python and TypeScript libraries
#   config/install_packages.sh libraries    installs nothing; prints the libraries of a release build
#
# Exit codes: 0 everything is installed; 1 a tool is too old or a package could not be installed; 2 invalid arguments.
set -euo pipefail

# Seconds to wait for another program that holds apt's lock.
readonly lock_timeout=600
# Attempts of one apt-get run, and seconds between them: mirrors and locks are often away for a moment only.
readonly tries=5
readonly pause=6

readonly gcc_version=16
readonly cmake_version=4.4
readonly node_version=26

# In these lists, `a|b` is the first of the two that is installed or that apt offers.
readonly build_tools=(libc6-dev ninja-build ccache pkg-config curl dpkg-dev)
readonly libraries=(libcaf-dev 'libboost-json-dev|libboost-json1.81-dev' libspdlog-dev libcli11-dev libcurl4-openssl-dev
  libssl-dev libsodium-dev libsqlite3-dev 'libtcmalloc-minimal4t64|libtcmalloc-minimal4'
  liblua5.4-dev liblz4-dev libzstd-dev zlib1g-dev libc-ares-dev libcsv-dev libutfcpp-dev)
# tzdata-legacy has time zone names such as US/Eastern and Asia/Calcutta, which used to be in tzdata.
readonly build_packages=("${build_tools[@]}" "${libraries[@]}" librocksdb-dev tzdata 'tzdata-legacy|tzdata')
readonly trial_packages=(clang-22 lld-22 lld python3) # `lld` puts ld.lld on the PATH; the quickstart runs a Python worker
readonly package_packages=(debhelper patchelf python3)
# The Python library's integrations are tested with these, under Debian's own interpreter.
readonly framework_packages=(python3-django python3-sqlalchemy python3-fastapi python3-pydantic python3-pytest
  python3-gunicorn python3-gevent python3-uvicorn python3-psycopg2 python3-asyncpg python3-sentry-sdk)
readonly test_packages=("${trial_packages[@]}" libgtest-dev libgmock-dev librapidcheck-dev 'chromium-headless-shell|chromium' git
  ca-certificates procps)
readonly all_test_packages=("${test_packages[@]}" "${framework_packages[@]}" libclang-rt-22-dev python3-pip python3-setuptools
  python3-wheel)
# A missing one makes its test skip, so failing to install it is only a warning. `prometheus` brings promtool,
# `prometheus-alertmanager` takes alerts, `libfaketime` sets the clock of one process, `iproute2` and `nftables` make
# and cut the links of test hosts, `mmdebstrap` makes a system to install into, `lintian` judges
# packages, `monitoring-plugins-basic` has Nagios plugins. The scenario tests use `nginx`, `postgresql` and the SMTP server
# `python3-aiosmtpd`. The test of unit monitors runs its own instance of `systemd`. `apprise` delivers notifications.
readonly optional_test_packages=(prometheus prometheus-alertmanager libfaketime iproute2 nftables "${package_packages[@]}"
  mmdebstrap lintian monitoring-plugins-basic nginx postgresql python3-aiosmtpd systemd apprise)
readonly tidy_packages=(clang-format shellcheck mypy)
# Debian 12 has it among the security updates. Without it, the lint reports that clang-tidy did not run.
readonly optional_tidy_packages=(clang-tidy-22)

usage() {
  sed -n '2,15s/^# \{0,1\}//p' "$0"
}

fail() {
  printf 'install_packages: %s\n' "$*" >&2
  exit 1
}

# require NAME VERSION PROGRAM OPTION: fails unless `PROGRAM OPTION` prints that version or a later one.
require() {
  local name=$1 needed=$2 program=$3 option=$4 path found
  local fix="Install $name $needed or later and put it first on the PATH: see docs/install.md"
  path=$(command -v "$program") || fail "$program is not on the PATH. $fix"
  [[ $("$program" "$option") =~ [0-9]+(\.[0-9]+)+ ]] || fail "$path reports no version. $fix"
  found=${BASH_REMATCH[0]}
  dpkg --compare-versions "$found" ge "$needed" || fail "$path has version $found, which is too old. $fix"
}

# require_tools KIND: checks the tools that do not come from Debian.
require_tools() {
  local prefix=
  [[ $1 != cross ]] || prefix=aarch64-linux-gnu-
  if [[ $1 != clients ]]; then
    require GCC "$gcc_version" "${prefix}gcc" -dumpfullversion
    require GCC "$gcc_version" "${prefix}g++" -dumpfullversion
    require CMake "$cmake_version" cmake --version
  fi
  [[ ! $1 =~ ^(clients|tests|all-tests|tidy)$ ]] || require Node.js "$node_version" node --version
}

is_installed() {
  [[ $(dpkg-query --show --showformat '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]
}

# Prints those of its arguments that apt can install.
offered_of() {
  apt-cache madison "$@" 2>/dev/null | awk '$NF == "Packages" && !seen[$1]++ { print $1 }'
}

# Prints one package for each argument. Of `a|b`, that is `b` only if `a` is neither installed nor offered.
choose() {
  local entry first uninstalled=() offered=
  for entry in "$@"; do
    [[ $entry != *'|'* ]] || is_installed "${entry%|*}" || uninstalled+=("${entry%|*}")
  done
  ((${#uninstalled[@]} == 0)) || offered=$(offered_of "${uninstalled[@]}")
  for entry in "$@"; do
    first=${entry%|*}
    if [[ " ${uninstalled[*]} " == *" $first "* ]] && ! grep -qxF -- "$first" <<<"$offered"; then
      printf '%s\n' "${entry#*|}"
    else
      printf '%s\n' "$first"
    fi
  done
}

# Prints the packages to install for its arguments.
missing_of() {
  local package
  for package in $(choose "$@" | sort -u); do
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

# Fetches apt's lists, at most once.
update_lists() {
  [[ $lists_are_fresh == no ]] || return 0
  lists_are_fresh=yes
  apt update
}

# Installs what apt offers of the packages named, and fails if one is missing afterwards. The lists are fetched first,
# because the choice between alternatives depends on them.
install() {
  local packages
  update_lists || true # one unreachable repository does not matter
  mapfile -t packages < <(missing_of "$@")
  ((${#packages[@]} > 0)) || return 0
  mapfile -t packages < <(offered_of "${packages[@]}")
  if ((${#packages[@]} > 0)); then
    printf 'install_packages: installing %s\n' "${packages[*]}" >&2
    apt install --yes --no-install-recommends "${packages[@]}" >/dev/null || return 1
  fi
  [[ -z $(missing_of "$@") ]]
}

# Some packages start servers when they are installed; the tests want their programs alone. Debian's
# policy hook keeps services from starting while it is there; afterwards the units of the new packages are disabled.
install_without_services() {
  local policy=/usr/sbin/policy-rc.d package status=0
  if [[ ! -e $policy ]]; then
    # shellcheck disable=SC2064 # the values of now: the locals are gone when the script ends
    trap "${as_root[*]} rm -f $policy" EXIT
    printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null
    "${as_root[@]}" chmod 755 "$policy"
  fi
  install "$@" || status=1
  command -v systemctl >/dev/null || return "$status" # without an init system there is nothing to disable
  for package in "$@"; do
    case $package in
      prometheus* | nginx | postgresql) "${as_root[@]}" systemctl disable --quiet "$package.service" || true ;;
    esac
  done
  return "$status"
}

main() {
  local wanted=("${build_packages[@]}") optional=() missing
  lists_are_fresh=no
  case "${1:-}" in
    "" | release) ;;
    libraries) ;;
    cross)
      [[ ${2:-} == arm64 ]] || {
        usage >&2
        exit 2
      }
      wanted=("${build_tools[@]}" "${package_packages[@]}" binutils-aarch64-linux-gnu qemu-user)
      ;;
    trial) wanted+=("${trial_packages[@]}") ;;
    package) wanted+=("${package_packages[@]}") ;;
    clients) wanted=(python3-pip python3-setuptools python3-wheel ca-certificates) ;;
    tests) wanted+=("${test_packages[@]}") ;;
    all-tests)
      wanted+=("${all_test_packages[@]}")
      optional=("${optional_test_packages[@]}")
      ;;
    tidy)
      wanted+=("${all_test_packages[@]}" "${tidy_packages[@]}")
      optional=("${optional_test_packages[@]}" "${optional_tidy_packages[@]}")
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

  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    fail "this system has no apt. Use the tarball, or install the libraries and build with CMake: see docs/install.md"
  fi

  if [[ ${1:-} == libraries ]]; then
    choose "${libraries[@]}"
    return
  fi

  require_tools "${1:-}"
  mapfile -t missing < <(missing_of "${wanted[@]}")
  if ((${#missing[@]} > 0)); then
    find_root "${missing[@]}"
    install "${wanted[@]}" ||
      fail "could not install: $(missing_of "${wanted[@]}" | xargs). Debian 12 and 13 have them; check apt's sources."
  fi

  ((${#optional[@]} > 0)) || return 0
  mapfile -t missing < <(missing_of "${optional[@]}")
  if ((${#missing[@]} > 0)); then
    find_root "${missing[@]}"
    install_without_services "${missing[@]}" ||
      printf 'install_packages: could not install %s; the tests that use it will be skipped\n' \
        "$(missing_of "${missing[@]}" | xargs)" >&2
  fi
}

main "$@"
