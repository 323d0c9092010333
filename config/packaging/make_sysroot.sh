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

mkdir -p -- "$(dirname -- "$directory")"
work=$(realpath -- "$(mktemp -d "$directory.XXXXXX")")
trap 'rm -rf -- "$work"' EXIT
readonly new=$work/sysroot
readonly database=$new/var/lib/dpkg
mkdir -p "$work/lists/partial" "$work/cache/archives/partial" "$database/info" "$new/usr/lib"
ln -s usr/lib "$new/lib"
touch "$work/status"

printf 'Package: libraft*\nPin: release n=*-backports\nPin-Priority: 500\n' >"$work/preferences"
cat >"$work/apt.conf" <<CONF
#clear APT::Architectures;
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
APT { Architecture "$arch"; Architectures { "$arch"; }; Install-Recommends "false"; Sandbox::User "$(id -un)"; };
Acquire { Retries "3"; Languages "none"; };
Dir { State::Lists "$work/lists"; State::status "$work/status"; Cache "$work/cache"; Etc::Preferences "$work/preferences"; };
Debug::NoLocking "true";
CONF

apt-get -qq -c "$work/apt.conf" update >&2 || true # one unreachable repository does not matter
apt-get -qq -c "$work/apt.conf" install --print-uris "$@" | cut -d ' ' -f 2 | sort >"$new/packages"
! cmp --silent "$new/packages" "$directory/packages" || exit 0

printf 'Fetching %d packages for %s\n' "$(wc -l <"$new/packages")" "$arch" >&2
apt-get -qq -c "$work/apt.conf" install --download-only "$@" >&2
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
