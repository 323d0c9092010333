#!/usr/bin/env bash
# Copies GCC's runtime libraries, which are newer than Debian's, into PREFIX/lib/overwatch, with their license.
#
#   config/packaging/bundle_gcc_runtime.sh ARCH PREFIX SEARCH_PATH
#
# PREFIX/bin/overwatch, which must be stripped already, then loads libraries from SEARCH_PATH first.
# The libraries are those of the g++ on the PATH, which builds with Clang use too.
set -euo pipefail
export LC_ALL=C
umask 022

if (($# != 3)); then
  sed -n '2,7s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi

readonly program=$2/bin/overwatch libraries=$2/lib/overwatch licenses=$2/share/doc/overwatch/licenses
tools=$(dpkg-architecture --host-arch "$1" --query DEB_HOST_GNU_TYPE 2>/dev/null)
compiler=g++
[[ $1 == "$(dpkg --print-architecture)" ]] || compiler=$tools-g++

mkdir -p -- "$libraries" "$licenses"
for soname in $(patchelf --print-needed "$program" | grep -E '^lib(stdc\+\+|gcc_s|atomic)\.so'); do
  install -m 644 -- "$("$compiler" -print-file-name="$soname")" "$libraries/$soname"
  "$tools-strip" --strip-unneeded "$libraries/$soname"
  patchelf --remove-rpath "$libraries/$soname"
done
# DT_RPATH applies to indirect dependencies too. Unlike LD_LIBRARY_PATH, commands do not inherit it.
patchelf --force-rpath --set-rpath "$3" "$program"

version=$("$compiler" --version | sed -n 1p)
cat - "$(dirname -- "${BASH_SOURCE[0]}")/gcc_runtime_license.txt" >"$licenses/gcc.txt" <<NOTICE
The runtime libraries of GCC in lib/overwatch come from this compiler:
$version

NOTICE
