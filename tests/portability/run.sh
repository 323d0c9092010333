#!/usr/bin/env bash
# Builds, installs and runs the last commit in minimal Debian 12 and 13 systems. Needs root on amd64, debootstrap and a mirror.
# The parts that compile need micromamba, too.
#
#   tests/portability/run.sh [--work DIR] [--cache DIR] [--packages DIR] [PART...]
#
#   --work DIR       where the systems are kept between runs (default: /var/tmp/overwatch-portability)
#   --cache DIR      use this compiler cache; the account `user` only reads it (default: one in the work directory)
#   --packages DIR   take the amd64 package and tarball for Debian 12 from here instead of building them
#
# Parts (default: all). RELEASE is 12 or 13. ACCOUNT is root, or user, who has sudo.
#
#   quickstart-RELEASE-ACCOUNT   examples/quickstart.sh --once
#   tests-RELEASE-ACCOUNT        tests/run.sh
#   package-RELEASE-ACCOUNT      config/package.sh, then install-RELEASE
#   install-RELEASE              installs and uses the package in a fresh system
#   tarball                      runs Debian 12's tarball without root in fresh systems of both releases
#   mixed                        the packages of both releases share a store and form a cluster
#   cross                        config/package.sh --arch arm64 on Debian 12, then arm64
#   arm64                        the arm64 tarball, emulated, shares a store and forms a cluster with amd64
#   missing                      CMake lists all missing dependencies in one message
#   refresh                      an outdated source is fetched again, and a current one is kept
#   cmake                        plain CMake builds and installs on Debian 13 without apt or root
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
tree=$(cd -- "$here/../.." && pwd)
readonly here tree

work=/var/tmp/overwatch-portability
cache=
packages=

# shellcheck source=tests/portability/systems.sh
source "$here/systems.sh"

fail() {
  printf 'FAILED: %s\n' "$*" >&2
  exit 1
}

usage() {
  sed -n '2,23s/^# \{0,1\}//p' "$here/run.sh"
}

# built TARGET PATTERN: prints the path of a file that config/package.sh made for 12, 13 or arm64.
built() {
  compgen -G "$work/shared/packages/$1/$2" || fail "there is no $2 for $1; run the part that builds it first"
}

# output_for TARGET: empties the directory of its packages and prints its path.
output_for() {
  rm -rf -- "$work/shared/packages/$1"
  install -d -m 777 "$work/shared/packages/$1"
  printf '%s\n' "$work/shared/packages/$1"
}

# check_nodes CHECK ARGUMENT...: see nodes.sh.
check_nodes() {
  rm -rf -- "$work/shared/nodes"
  install -d -o 1000 -g 1000 "$work/shared/nodes"
  unshare --net "$here/nodes.sh" "$1" "$work/shared/nodes" "${@:2}" </dev/null
}

# unpack_tarball TARGET: unpacks it in `system` as `user`, and sets `unpacked` to the directory.
unpack_tarball() {
  local file
  file=$(built "$1" 'overwatch-*-linux-*.tar.gz')
  unpacked="/home/user/any directory/$1"
  inside user mkdir -p "$unpacked"
  inside user tar --extract --file "$file" --strip-components 1 --directory "$unpacked"
  inside user ls "$unpacked"/share/{overwatch/overwatch.service,doc/overwatch/licenses/{civetweb,openssl,raft}.txt} >/dev/null
}

# install_package RELEASE: in a fresh system; $work/node-RELEASE runs it.
install_package() {
  local file
  file=$(built "$1" 'overwatch_*_amd64.deb')
  [[ $(dpkg-deb --field "$file" Built-Using) == *"civetweb (= "* ]] || fail "$file does not declare Built-Using"
  fresh_system "$1" "installed-$1"
  apt_install "$file"
  launcher "node-$1" overwatch
}

part_quickstart() {
  build_system "$1" "$2"
  in_tree "$2" examples/quickstart.sh --once --port 28765
}

part_tests() {
  build_system "$1" "$2"
  in_tree "$2" tests/run.sh
}

part_package() {
  build_system "$1" "$2"
  in_tree "$2" config/package.sh --output "$(output_for "$1")"
  part_install "$1"
}

part_install() {
  install_package "$1"
  # shellcheck disable=SC2016 # the arguments are those of the inner shell
  unshare --net --pid --fork --kill-child bash -c 'ip link set lo up && exec "$@"' usage \
    "$here/enter.sh" "$system" root bash -s first <"$tree/tests/package/usage.sh"
}

part_tarball() {
  local release
  for release in 12 13; do
    fresh_system "$release" bare
    unpack_tarball 12
    inside user ln -s "$unpacked/bin/overwatch" /home/user/overwatch
    launcher node-tarball /home/user/overwatch
    check_nodes tarball "$work/node-tarball" "$system"
  done
}

part_mixed() {
  install_package 12
  install_package 13
  check_nodes store "$work/node-12" "$work/node-13"
  check_nodes cluster "$work/node-12" "$work/node-13"
}

part_cross() {
  build_system 12 root arm64
  in_tree root config/package.sh --arch arm64 --output "$(output_for arm64)"
  part_arm64
}

part_arm64() {
  local file
  file=$(built arm64 'overwatch_*_arm64.deb')
  fresh_system 12 emulating
  inside root dpkg --add-architecture arm64
  apt_install qemu-user libc6:arm64
  unpack_tarball 12
  launcher node-amd64 "$unpacked/bin/overwatch"
  unpack_tarball arm64
  launcher node-arm64 qemu-aarch64 -cpu cortex-a72 "$unpacked/bin/overwatch" # the processor of a Raspberry Pi 4
  check_nodes store "$work/node-amd64" "$work/node-arm64"
  check_nodes cluster "$work/node-amd64" "$work/node-arm64"

  # The package, with the libraries that it declares. Only systemd can provide systemd-sysusers to another architecture.
  apt_install systemd "$file"
  prints_version qemu-aarch64 /usr/bin/overwatch
}

prints_version() {
  [[ $(inside user "$@" version) == *"build type: Release"* ]] || fail "$* is not a release build that runs"
}

part_missing() {
  local output name
  fresh_system 13 bare
  add_toolchain
  apt_install libc6-dev make
  check_out user
  inside root rm /usr/bin/apt-get
  ! output=$(in_tree user cmake -B .build/plain 2>&1) || fail "CMake succeeded without the libraries"
  (($(grep -c '^CMake Error' <<<"$output") == 1)) || fail "CMake did not report exactly one error: $output"
  for name in CAF spdlog fmt CURL OpenSSL CLI11 boost_json cares sodium sqlite3 zstd zlib libcsv utfcpp lua raft \
    CivetWeb rocksdb; do
    [[ $output == *"$name"* ]] || fail "CMake did not name $name: $output"
  done
}

part_refresh() {
  local fetch=(in_tree user config/packaging/fetch_source.sh libcivetweb-dev /home/user/civetweb) source
  fresh_system 13 bare
  source=$system/home/user/civetweb
  apt_install dpkg-dev
  check_out user
  rm -r -- "$system/var/lib/apt/lists" # as in a container image
  "${fetch[@]}"
  inside root apt-get -qq update
  touch "$source/marker"
  "${fetch[@]}"
  [[ -e $source/marker ]] || fail "a current source was fetched again"
  sed -i '1s/(.*)/(1.0-1)/' "$source/debian/changelog"
  "${fetch[@]}"
  [[ ! -e $source/marker && -e $source/src/civetweb.c ]] || fail "an outdated source was not replaced"
}

part_cmake() {
  fresh_system 13 bare
  add_toolchain
  check_out user
  in_tree root config/install_packages.sh
  in_tree user config/packaging/fetch_source.sh libcivetweb-dev /home/user/civetweb
  inside root rm /usr/bin/apt-get /usr/bin/apt-cache
  in_tree user cmake -B .build/plain -DOVERWATCH_CIVETWEB_SOURCE=/home/user/civetweb
  in_tree user cmake --build .build/plain --target overwatch -j "$("$tree/config/build_jobs.sh")"
  in_tree user cmake --install .build/plain --prefix /home/user/.local
  prints_version /home/user/.local/bin/overwatch
}

parts=()
while (($# > 0)); do
  if [[ $1 =~ ^--(work|cache|packages)$ && -n ${2:-} ]]; then
    printf -v "${1#--}" %s "$(realpath -m -- "$2")"
    shift
  elif [[ $1 =~ ^((quickstart|tests|package)-1[23]-(root|user)|install-1[23]|tarball|mixed|cross|arm64|missing|refresh|cmake)$ ]]; then
    parts+=("$1")
  elif [[ $1 == -h || $1 == --help ]]; then
    usage
    exit 0
  else
    printf 'run.sh: unknown argument or missing value: %s\n\n' "$1" >&2
    usage >&2
    exit 2
  fi
  shift
done
((${#parts[@]} > 0)) ||
  parts=(missing refresh {quickstart,package}-{12,13}-{user,root} tarball mixed cross cmake tests-{12,13}-{user,root})

((EUID == 0)) || fail "this test needs root"
for program in debootstrap git ip; do
  command -v "$program" >/dev/null || fail "$program is missing: run apt-get install debootstrap git iproute2"
done
[[ -z $cache || -d $cache ]] || fail "--cache takes a directory, and $cache is none"
install -d -m 755 "$work" "$work/shared" "$work/shared/packages"
install -d -m 777 "$work/own-cache"
ln -sfn -- "${cache:-own-cache}" "$work/cache"
[[ -z $packages ]] || cp -- "$packages"/overwatch{_*_amd64.deb,-*-linux-amd64.tar.gz} "$(output_for 12)"

for part in "${parts[@]}"; do
  printf '\n== %s (%d:%02d)\n' "$part" $((SECONDS / 60)) $((SECONDS % 60))
  IFS=- read -r -a words <<<"$part"
  "part_${words[0]}" "${words[@]:1}"
done
printf '\nPassed: %s\n' "${parts[*]}"
