#!/usr/bin/env bash
# Builds the Debian packages `overwatch` (the service and command line), its debug symbols and `liboverwatch-dev` (for C++
# clients and workers), a relocatable tarball of the same program, that tarball as a wheel and an npm package, and the
# Python and TypeScript libraries. Prints their paths.
#
#   config/package.sh [--arch ARCH] [--only KIND] [--build DIR] [--output DIR] [--version VERSION]
#
#   --arch ARCH         arm64 cross-compiles (default: this machine's architecture)
#   --only KIND         build only one kind: deb, tarball, wheel, npm or libraries
#   --build DIR         package an existing build (default: make a release build in .build/package or .build/package-ARCH)
#   --output DIR        output directory (default: .build/packages)
#   --version VERSION   package version (default: the project version plus the time of the last commit or change)
#   --help              show this help
#
# The Debian packages need the Debian release of the machine that builds them. The tarball and its wrappers need its glibc version.
# The TypeScript library needs the npm registry. Without it, a full run warns and builds the rest.
# Installs missing Debian packages (as root, or with sudo) without prompting.
set -euo pipefail

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
readonly root

arch=
only=
build=
sysroot=
output=$root/.build/packages
version=
stage=

fail() {
  printf 'package: %s\n' "$*" >&2
  exit 1
}

usage() {
  sed -n '2,17s/^# \{0,1\}//p' "$root/config/package.sh"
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

# The preset `release`, with its symbols. Their package needs a build ID, which not every GCC adds by default.
compile() {
  local jobs libraries cross=()
  build=$root/.build/package
  if [[ $arch != "$native" ]]; then
    build+=-$arch
    libraries=$("$root/config/install_packages.sh" libraries)
    # shellcheck disable=SC2086 # one package per word
    "$root/config/packaging/make_sysroot.sh" "$arch" "$build/sysroot" $libraries
    cross=(--toolchain "$root/config/cmake/$arch.cmake" "-DCMAKE_SYSROOT=$build/sysroot")
  fi
  jobs=$("$root/config/build_jobs.sh" 2560) # optimizing a unit of 24 files takes more memory
  local -x DEB_HOST_ARCH=$arch
  printf 'package: compiling with %d jobs in %s\n' "$jobs" "$build" >&2
  cmake -S "$root" --preset release -B "$build" "${cross[@]}" -DCMAKE_INSTALL_PREFIX=/usr \
    -DCMAKE_EXE_LINKER_FLAGS_RELEASE=-Wl,--build-id >/dev/null
  grep -q '^raft ' "$build/bundled_sources.txt" || fail "could not fetch libraft-dev, whose license the packages must contain"
  grep -q '^rocksdb ' "$build/bundled_sources.txt" ||
    printf 'package: without the RocksDB source, the node uses the installed library and is slower\n' >&2
  cmake --build "$build" --target overwatch --target overwatch_client -j "$jobs" >&2
}

# The source packages whose code is in the program.
built_using() {
  local directory
  {
    while read -r _ directory; do
      [[ ! -e $directory/debian/changelog ]] || sed -n '1s/ (\(.*\)).*/ (= \1)/p' "$directory/debian/changelog"
    done <"$build/bundled_sources.txt"
    dpkg-query --admindir "$sysroot/var/lib/dpkg" --show --showformat '${source:Package} (= ${source:Version})\n' \
      libcli11-dev libutfcpp-dev
  } | sort -u | paste -sd , | sed 's/,/, /g'
}

# dpkg-buildpackage wants a tree with `debian` in it, and leaves its work there.
make_packages() {
  local package sources zones=tzdata
  stage=$(mktemp -d "$output/.stage.XXXXXX")
  mkdir "$stage/tree"
  cp -rL "$root/config/packaging/debian" "$stage/tree/debian"
  ln -s "$root" "$stage/tree/source"
  sources=$(built_using)
  [[ -z $(apt-cache show tzdata-legacy 2>/dev/null) ]] || zones+=", tzdata-legacy"
  printf 'overwatch:Built-Using=%s\noverwatch:Zones=%s\n' "$sources" "$zones" >"$stage/tree/debian/variables"
  [[ -z $sysroot ]] || cat -- "$sysroot"/var/lib/dpkg/info/*.shlibs >"$stage/tree/debian/shlibs.local"
  cat >"$stage/tree/debian/changelog" <<CHANGES
overwatch ($version) $(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release); urgency=medium

  * Packaged from the source tree.

 -- The Overwatch developers <maintainers@overwatch.invalid>  $(date --utc --rfc-email --date="@$SOURCE_DATE_EPOCH")
CHANGES
  if ! (cd "$stage/tree" && OVERWATCH_BUILD=$build OVERWATCH_SYSROOT=$sysroot \
    dpkg-buildpackage --build=binary --no-sign --no-check-builddeps --host-arch "$arch") >"$stage/log" 2>&1; then
    tail -n 30 "$stage/log" >&2
    fail "could not build the packages; see the output above"
  fi
  for package in "$stage"/*.deb; do
    mv -- "$package" "$output/"
    printf '%s\n' "$output/${package##*/}"
  done
}

# The tarball, and the packages that wrap its contents.
make_relocatable() {
  local kind file=$output/overwatch-$version-linux-$arch.tar.gz
  if [[ $only == wheel || $only == npm ]]; then
    stage=$(mktemp -d "$output/.stage.XXXXXX")
    file=$stage/${file##*/}
  fi
  "$root/config/packaging/make_tarball.sh" "$build" "$arch" "$sysroot" "$file"
  ! wants tarball || printf '%s\n' "$file"
  for kind in wheel npm; do
    ! wants "$kind" || "$root/config/packaging/wrap_tarball.py" "$kind" "$file" "$output"
  done
}

make_libraries() {
  local code=0
  "$root/config/install_packages.sh" clients >&2
  "$root/config/packaging/make_library.sh" python "$output" || fail "could not pack the Python library; see the output above"
  "$root/config/packaging/make_library.sh" typescript "$output" || code=$?
  if [[ $code == 3 && -z $only ]]; then
    printf 'package: warning: %s\n' "the TypeScript library is missing, because npm could not download its compiler" \
      "when the npm registry is reachable, run config/package.sh --only libraries" >&2
  elif [[ $code != 0 ]]; then
    fail "could not pack the TypeScript library; see the output above"
  fi
}

wants() {
  [[ -z $only || $only == "$1" ]]
}

reject() {
  printf 'package: %s\n' "$*" >&2
  exit 2
}

need_value() {
  [[ -n ${2:-} ]] || reject "$1 needs a value"
}

while (($# > 0)); do
  case "$1" in
    --arch | --only | --build | --output | --version)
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
[[ -z $version || $version =~ ^[0-9][A-Za-z0-9.+~]*$ ]] || reject "--version takes a version such as 1.2.0, not $version"
[[ $only =~ ^(deb|tarball|wheel|npm|libraries|)$ ]] || reject "--only takes deb, tarball, wheel, npm or libraries, not $only"
command -v dpkg >/dev/null || fail "packages are built on Debian. On other systems, build with CMake: see docs/install.md"
native=$(dpkg --print-architecture)
arch=${arch:-$native}
[[ $arch == "$native" || $arch == arm64 ]] || reject "--arch takes arm64 or this machine's architecture ($native), not $arch"

trap '[[ -z $stage ]] || rm -rf -- "$stage"' EXIT

mkdir -p -- "$output"
output=$(cd -- "$output" && pwd)
SOURCE_DATE_EPOCH=$(find_time)
export SOURCE_DATE_EPOCH
if [[ $only == libraries ]]; then
  make_libraries
  exit 0
fi

if [[ $arch == "$native" ]]; then
  "$root/config/install_packages.sh" package
else
  "$root/config/install_packages.sh" cross "$arch"
fi
! wants libraries || "$root/config/install_packages.sh" clients # an old Node.js fails now, not after the build
[[ -n $version ]] || version=$(find_version)
if [[ -z $build ]]; then
  compile
else
  build=$(cd -- "$build" && pwd) || exit 1
  [[ -x $build/runtime/overwatch ]] || fail "$build does not contain runtime/overwatch; build it first"
fi
sysroot=$(sed -n 's/^CMAKE_SYSROOT:[A-Z]*=//p' "$build/CMakeCache.txt")
[[ $arch == "$native" || -n $sysroot ]] || fail "$build is not a build for $arch; omit --arch or --build"
[[ $arch != "$native" || -z $sysroot ]] || fail "$build is cross-compiled; add --arch"
! wants deb || make_packages
[[ $only == deb ]] || make_relocatable
! wants libraries || make_libraries
