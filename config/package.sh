#!/usr/bin/env bash
# Builds the Debian packages `overwatch` (the service and command line), its debug symbols, and `liboverwatch-dev`
# (for C++ clients and workers). Prints their paths.
#
#   config/package.sh [--build DIR] [--output DIR] [--version VERSION]
#
#   --build DIR         package an existing build (default: make a release build in .build/package)
#   --output DIR        output directory (default: .build/packages)
#   --version VERSION   package version (default: the project version plus the time of the last commit or change)
#   --help              show this help
#
# Installs missing Debian packages (as root, or with sudo) without prompting.
set -euo pipefail

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
readonly root

build=
output=$root/.build/packages
version=
stage=

fail() {
  printf 'package: %s\n' "$*" >&2
  exit 1
}

usage() {
  sed -n '2,13s/^# \{0,1\}//p' "$root/config/package.sh"
}

# Seconds since 1970 of what is packaged: two packages of one commit are the same.
find_time() {
  if [[ -n $(git -C "$root" status --porcelain 2>/dev/null || echo "no repository") ]]; then
    date +%s
  else
    git -C "$root" log -1 --format=%ct
  fi
}

# A later commit is an upgrade, also when the version of the tree is the same.
find_version() {
  local project
  project=$(sed -n 's/^project(overwatch VERSION \([0-9.]*\).*/\1/p' "$root/CMakeLists.txt")
  [[ -n $project ]] || fail "no version found in CMakeLists.txt"
  printf '%s+%s' "$project" "$(date --utc --date="@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)"
}

# As the preset `release`, with the flags that Debian compiles with; lines alone are symbols enough for a stack.
compile() {
  local jobs flags linker_flags
  "$root/config/install_packages.sh" release
  build=$root/.build/package
  jobs=$("$root/config/build_jobs.sh")
  export DEB_BUILD_MAINT_OPTIONS="hardening=+bindnow reproducible=-fixfilepath,-fixdebugpath"
  flags="-g1 $(dpkg-buildflags --get CXXFLAGS | sed 's/-g //') $(dpkg-buildflags --get CPPFLAGS)"
  linker_flags=$(dpkg-buildflags --get LDFLAGS)
  printf 'package: compiling with %d jobs in %s\n' "$jobs" "$build" >&2
  export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=true # other copies of the tree use the same entries
  cmake -S "$root" --preset release -B "$build" -DCMAKE_INSTALL_PREFIX=/usr "-DCMAKE_C_FLAGS=$flags" \
    "-DCMAKE_CXX_FLAGS=$flags" "-DCMAKE_EXE_LINKER_FLAGS=$linker_flags" -DCMAKE_EXE_LINKER_FLAGS_RELEASE= >/dev/null
  cmake --build "$build" --target overwatch --target overwatch_client -j "$jobs" >&2
}

# dpkg-buildpackage wants a tree with `debian` in it, and leaves its work there.
make_packages() {
  stage=$(mktemp -d "$output/.stage.XXXXXX")
  mkdir "$stage/tree"
  cp -rL "$root/config/packaging/debian" "$stage/tree/debian"
  ln -s "$root" "$stage/tree/source"
  cat >"$stage/tree/debian/changelog" <<CHANGES
overwatch ($version) bookworm; urgency=medium

  * Packaged from the source tree.

 -- The Overwatch developers <maintainers@overwatch.invalid>  $(date --utc --rfc-email --date="@$SOURCE_DATE_EPOCH")
CHANGES
  if ! (cd "$stage/tree" && OVERWATCH_BUILD=$build dpkg-buildpackage --build=binary --no-sign) >"$stage/log" 2>&1; then
    tail -n 30 "$stage/log" >&2
    fail "could not build the packages; see the output above"
  fi
}

need_value() {
  [[ -n ${2:-} ]] || {
    printf 'package: %s needs a value\n' "$1" >&2
    exit 2
  }
}

while (($# > 0)); do
  case "$1" in
    --build | --output | --version)
      need_value "$@"
      printf -v "${1#--}" %s "$2"
      shift
      ;;
    -h | --help)
      usage
      exit 0
      ;;
    *)
      printf 'package: unknown argument %s\n\n' "$1" >&2
      usage >&2
      exit 2
      ;;
  esac
  shift
done
[[ -z $version || $version =~ ^[0-9][A-Za-z0-9.+~]*$ ]] || {
  printf 'package: --version takes a version such as 1.2.0, not %s\n' "$version" >&2
  exit 2
}

trap '[[ -z $stage ]] || rm -rf -- "$stage"' EXIT

"$root/config/install_packages.sh" package
SOURCE_DATE_EPOCH=$(find_time)
export SOURCE_DATE_EPOCH
[[ -n $version ]] || version=$(find_version)
if [[ -z $build ]]; then
  compile
else
  build=$(cd -- "$build" && pwd) || exit 1
  [[ -x $build/runtime/overwatch ]] || fail "$build does not contain runtime/overwatch; build it first"
fi
mkdir -p -- "$output"
output=$(cd -- "$output" && pwd)
make_packages
for package in "$stage"/*.deb; do
  mv -- "$package" "$output/"
  printf '%s\n' "$output/${package##*/}"
done
