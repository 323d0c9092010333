#!/usr/bin/env bash
# Unpacks Debian packages of another architecture, with their dependencies, into a directory for cross-compiling.
#
#   config/packaging/make_sysroot.sh ARCH DIRECTORY PACKAGE...
#
# Needs no root and installs nothing: installing CAF for another architecture would remove this machine's own.
# DIRECTORY is replaced when apt offers other versions. It has a package database for `dpkg-query --admindir`.
set -euo pipefail
export LC_ALL=C

if (($# < 3)); then
  sed -n '2,7s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi
readonly arch=$1 directory=$2
shift 2

# shellcheck source=config/packaging/private_apt.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/private_apt.sh"

mkdir -p -- "$(dirname -- "$directory")"
work=$(realpath -- "$(mktemp -d "$directory.XXXXXX")")
trap 'rm -rf -- "$work"' EXIT
readonly new=$work/sysroot
readonly database=$new/var/lib/dpkg
mkdir -p "$database/info" "$new/usr/lib"
ln -s usr/lib "$new/lib"
touch "$work/status"

use_private_apt "$work" "$arch"
private_apt+=(-o "Dir::State::status=$work/status" -o APT::Install-Recommends=false -o Debug::NoLocking=true)

apt-get -qq "${private_apt[@]}" update >&2 || true # one unreachable repository does not matter
apt-get -qq "${private_apt[@]}" install --print-uris "$@" | cut -d ' ' -f 2 | sort >"$new/packages"
! cmp --silent "$new/packages" "$directory/packages" || exit 0

printf 'Fetching %d packages for %s\n' "$(wc -l <"$new/packages")" "$arch" >&2
apt-get -qq "${private_apt[@]}" install --download-only "$@" >&2
for package in "$work"/cache/archives/*.deb; do
  name=$(dpkg-deb --field "$package" Package)
  # --touch: headers with the times of their release would not cause a rebuild.
  dpkg-deb --fsys-tarfile "$package" |
    tar --extract --verbose --touch --no-same-owner --keep-directory-symlink --directory "$new" |
    sed 's|^\./$|/.|; s|^\.||; s|/$||' >"$database/info/$name.list"
  rm -rf -- "$work/control"
  dpkg-deb --control "$package" "$work/control"
  [[ ! -e $work/control/shlibs ]] || cp -- "$work/control/shlibs" "$database/info/$name.shlibs"
  {
    grep -E '^(Package|Source|Version|Architecture|Maintainer|Description):' "$work/control/control"
    printf 'Status: install ok installed\n\n'
  } >>"$database/status"
done

# Absolute links would lead to this machine's files.
find "$new" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
  ln --symbolic --force --no-dereference --relative "$new$(readlink -- "$link")" "$link"
done
rm -rf -- "$directory"
mv -- "$new" "$directory"
