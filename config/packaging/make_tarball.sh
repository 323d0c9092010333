#!/usr/bin/env bash
# Packs a build and every shared library that it needs, except glibc, into a relocatable tarball. Called by package.sh.
#
#   config/packaging/make_tarball.sh BUILD ARCH SYSROOT FILE.tar.gz
#
# SYSROOT is empty for a native build. SOURCE_DATE_EPOCH is the time of all files.
set -euo pipefail
export LC_ALL=C
umask 022

if (($# != 4)); then
  sed -n '2,6s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here root=$here/../.. build=$1 arch=$2 sysroot=$3 file=$4
triplet=$(dpkg-architecture --host-arch "$arch" --query DEB_HOST_MULTIARCH 2>/dev/null)
tools=$(dpkg-architecture --host-arch "$arch" --query DEB_HOST_GNU_TYPE 2>/dev/null)
name=$(basename -- "$file" .tar.gz)
stage=$(mktemp -d "$file.XXXXXX")
trap 'rm -rf -- "$stage"' EXIT
readonly triplet tools name top=$stage/$name
readonly libraries=$top/lib/overwatch documents=$top/share/doc/overwatch
readonly licenses=$documents/licenses

fail() {
  printf 'make_tarball: %s\n' "$*" >&2
  exit 1
}

query() {
  dpkg-query --admindir "$sysroot/var/lib/dpkg" "$@"
}

# credit PACKAGE: copies its copyright file and records its source.
credit() {
  local source version
  # shellcheck disable=SC2016 # the variables are those of dpkg-query
  read -r source version < <(query --show --showformat '${source:Package} ${source:Version}\n' "$1") ||
    fail "the package $1 is not installed"
  cp -- "$sysroot/usr/share/doc/${1%:*}/copyright" "$licenses/$source.txt"
  printf '%s %s\n' "$source" "$version" >>"$stage/sources"
}

# bundle FILE: copies the shared libraries that it needs and that are not bundled yet, recursively.
bundle() {
  local needed soname owner
  needed=$("$tools-readelf" --dynamic -- "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]$/\1/p')
  for soname in $needed; do
    [[ ! -e $libraries/$soname ]] || continue
    owner=$(query --search "*/lib/$triplet/$soname" | sed -n '/^diversion /d; s/: .*//p' | sed -n 1p) ||
      fail "$1 needs $soname, which belongs to no package"
    [[ ${owner%:*} != libc6 ]] || continue
    install -m 644 -- "$(realpath -e -- "$sysroot"/{usr/,}lib/"$triplet/$soname" 2>/dev/null | sed -n 1p)" "$libraries/$soname"
    # A search path of its own would replace the program's.
    [[ -z $(patchelf --print-rpath "$libraries/$soname") ]] || patchelf --remove-rpath "$libraries/$soname"
    credit "$owner"
    bundle "$libraries/$soname"
  done
}

credit_compiled_sources() {
  local source directory
  while read -r source directory; do
    if [[ -e $directory/debian/changelog ]]; then
      cp -- "$directory/debian/copyright" "$licenses/$source.txt"
      sed -n '1s/ (\(.*\)).*/ \1/p' "$directory/debian/changelog" >>"$stage/sources"
    else
      cat -- "$directory"/LICENSE* >"$licenses/$source.txt"
    fi
  done <"$build/bundled_sources.txt"
}

cmake --install "$build" --prefix "$top" --component runtime >/dev/null
mkdir -p "$libraries" "$licenses/common-licenses" "$top/share/overwatch"
"$tools-strip" "$top/bin/overwatch"
# shellcheck disable=SC2016 # the dynamic linker expands it
"$here/bundle_gcc_runtime.sh" "$arch" "$top" '$ORIGIN/../lib/overwatch'
bundle "$top/bin/overwatch"

credit libcli11-dev
credit libutfcpp-dev
credit_compiled_sources
cp -- /usr/share/common-licenses/* "$licenses/common-licenses/"
cp -r -- "$root/LICENSE" "$root/README.md" "$root/docs" "$documents/"
"$root/config/packaging/unlink_missing.sh" "$documents"
cp -- "$root"/config/overwatch.{service,sysusers,rules,conf} "$top/share/overwatch/"

glibc=$("$tools-readelf" --version-info "$top/bin/overwatch" "$libraries"/* |
  sed -n 's/.*Name: GLIBC_\([0-9.]*\) .*/\1/p' | sort --version-sort | tail -n 1)
cat >"$top/README" <<README
Overwatch for Linux on $arch. It needs glibc $glibc or newer. Run bin/overwatch; keep lib/ next to bin/.
To install it as a service, see share/doc/overwatch/docs/install.md.

It contains GCC's runtime libraries, and code from the following Debian source packages, which
https://snapshot.debian.org/ provides. All their licenses are in share/doc/overwatch/licenses.

$(sort -u "$stage/sources")
README

tar --create --directory "$stage" --sort name --owner 0 --group 0 --numeric-owner --mode u+rw,go+r,go-w,a+X \
  --mtime "@$SOURCE_DATE_EPOCH" "$name" | gzip --no-name >"$stage/tarball"
mv -- "$stage/tarball" "$file"
printf 'make_tarball: %s needs glibc %s or newer\n' "${file##*/}" "$glibc" >&2
