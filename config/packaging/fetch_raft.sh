#!/usr/bin/env bash
# Unpacks Debian's libraft-dev 0.22, which is linked statically. Needs no root, installs nothing and adds no apt source.
# Debian 13 has that series. Debian 12 has it in backports; its regular version loses acknowledged entries.
#
#   config/packaging/fetch_raft.sh DIRECTORY [ARCH]
#
# DIRECTORY gets include/raft.h, libraft.a, and the package's changelog and copyright in debian/. If it exists, it is kept.
#
# Exit codes: 0 DIRECTORY contains the library; 1 it could not be fetched; 2 invalid arguments.
set -euo pipefail
export LC_ALL=C

if (($# < 1 || $# > 2)); then
  sed -n '2,9s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
readonly here codename directory=$1 package=libraft-dev series=0.22
[[ ! -f $directory/libraft.a ]] || exit 0

# shellcheck source=config/packaging/private_apt.sh
source "$here/private_apt.sh"

# main_archive [APT_OPTION...]: prints the address of the machine's mirror of Debian, if its lists have been fetched.
main_archive() {
  # shellcheck disable=SC2016 # the variable is apt's
  apt-get "$@" indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' \
    "Codename: $codename" 'Component: main' | sed -n 1p
}

# download ENTRY: puts the package into the work directory, if that source has the series.
download() {
  local version
  use_only_source "$work" "$1" || return 1
  version=$(apt-cache "${private_apt[@]}" madison "$package" | awk -v series="$series." 'index($3, series) == 1 { print $3; exit }')
  [[ -n $version ]] || return 1
  printf 'Fetching %s %s\n' "$package" "$version" >&2
  (cd "$work" && apt-get -qq "${private_apt[@]}" download "$package=$version")
}

mkdir -p -- "$(dirname -- "$directory")"
work=$(realpath -- "$(mktemp -d "$directory.XXXXXX")")
trap 'rm -rf -- "$work"' EXIT
use_private_apt "$work" "${2:-}"
uri=$(main_archive)
if [[ -z $uri ]]; then # container images have no lists
  apt-get -qq "${private_apt[@]}" update || true # one unreachable repository does not matter
  uri=$(main_archive "${private_apt[@]}")
fi
# The lists of backports are the smaller ones.
if [[ -z $uri ]] || ! { download "$(backports_entry "$codename" "$uri")" || download "$(suite_entry "$codename" "$uri")"; }; then
  printf "Could not fetch %s %s from Debian's %s or its backports\n" "$package" "$series" "$codename" >&2
  exit 1
fi

dpkg-deb --fsys-tarfile "$work"/*.deb | tar --extract --touch --no-same-owner --directory "$work"
mkdir -p "$work/raft/debian"
mv -- "$work"/usr/include "$work"/usr/lib/*/libraft.a "$work/raft"
mv -- "$work/usr/share/doc/$package/copyright" "$work/raft/debian"
zcat "$work/usr/share/doc/$package/changelog.Debian.gz" >"$work/raft/debian/changelog"
rm -rf -- "$directory"
mv -- "$work/raft" "$directory"
