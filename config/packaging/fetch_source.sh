#!/usr/bin/env bash
# Unpacks the Debian source package that a binary package is built from. Does not need root or deb-src entries.
#
#   config/packaging/fetch_source.sh BINARY_PACKAGE DIRECTORY
#
# DIRECTORY is replaced when apt's lists have a later version. If it is current, the network is not used. If it cannot be
# replaced, it is kept and a warning is printed.
#
# Exit codes: 0 DIRECTORY contains the source; 1 it could not be fetched; 2 invalid arguments.
set -euo pipefail
export LC_ALL=C

if (($# != 2)); then
  sed -n '2,9s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here package=$1 directory=$2

# shellcheck source=config/packaging/private_apt.sh
source "$here/private_apt.sh"

# find_candidate [APT_OPTION...]: sets `name` and `version` to the source package of what apt would install, and
# `binary_version` to the version of the binary package.
find_candidate() {
  local record
  record=$(apt-cache "$@" show --no-all-versions "$package" 2>/dev/null) || return 1
  grep -q '^Filename: ' <<<"$record" || return 1 # installed, but in no list
  binary_version=$(sed -n 's/^Version: //p' <<<"$record")
  read -r name version < <(sed -n 's/^Source: //p' <<<"$record" | tr -d '()') || true
  name=${name:-$package}
  version=${version:-$binary_version}
}

# source_entry [APT_OPTION...]: prints a deb-src entry for the suite that has the candidate, such as the security updates.
source_entry() {
  local uri place
  read -r uri place _ < <(apt-cache "$@" madison "$package" |
    awk -F ' *[|] *' -v version="$binary_version" '$2 == version && / Packages$/ { print $3 }') || return 1
  suite_entry "${place%/*}" "$uri" | sed -E "s/^Types: deb\$/Types: deb-src/; s/^deb /deb-src /; s/ main\$/ ${place##*/}/"
}

fetch() {
  local entry part lists=()
  use_private_apt "$work"
  mkdir "$work/download" "$work/unpacked"
  if [[ -z $version ]]; then # container images have no lists
    lists=("${private_apt[@]}")
    apt-get -qq "${lists[@]}" update || true # one unreachable repository does not matter
    find_candidate "${lists[@]}" || return 1
  fi
  entry=$(source_entry "${lists[@]}") || return 1
  printf 'Fetching the source of %s %s\n' "$name" "$version" >&2
  use_only_source "$work" "$entry" || return 1
  # apt verifies both archives against the signed index. The .dsc file adds nothing, and some caching mirrors lack it.
  for part in diff tar; do
    (cd "$work/download" && apt-get -qq "${private_apt[@]}" source --only-source "--$part-only" "$name") >/dev/null || return 1
  done
  tar --extract --no-same-owner --strip-components 1 --directory "$work/unpacked" --file "$work/download/"*.orig.tar.?z &&
    tar --extract --no-same-owner --directory "$work/unpacked" --file "$work/download/"*.debian.tar.?z &&
    dpkg-source -q --before-build "$work/unpacked" >/dev/null || return 1 # applies Debian's patches
  # Unpacked files have the times of their release, which would not cause a rebuild.
  find "$work/unpacked" -type f -exec touch {} + || return 1
  rm -rf -- "$directory"
  mv -- "$work/unpacked" "$directory"
}

name=
version=
present=
[[ ! -f $directory/debian/changelog ]] || present=$(sed -n '1s/.*(\(.*\)).*/\1/p' "$directory/debian/changelog")
find_candidate || true
if [[ -n $present ]] && dpkg --compare-versions "$present" ge "$version"; then
  exit 0
fi

mkdir -p -- "$(dirname -- "$directory")"
work=$(realpath -- "$(mktemp -d "$directory.XXXXXX")")
trap 'rm -rf -- "$work"' EXIT
fetch && exit 0
if [[ -n $present ]]; then
  printf 'Warning: could not fetch %s %s; building with %s\n' "$name" "$version" "$present" >&2
  exit 0
fi
printf 'Could not fetch the source package of %s\n' "$package" >&2
exit 1
