#!/usr/bin/env bash
# Installs GCC 16 and CMake 4.4 from conda-forge, for a Debian system that lacks them. Needs micromamba.
#
#   config/install_toolchain.sh DIR [node] [arm64]
#
#   node    also Node.js 26
#   arm64   also the cross compiler for arm64
#
# Changes nothing outside DIR. Put DIR/bin first on the PATH. Programs that this GCC links load its libstdc++ from DIR.
set -euo pipefail

usage() {
  sed -n '2,9s/^# \{0,1\}//p' "$0"
}

# create NAME PACKAGE...
create() {
  micromamba create --yes --root-prefix "$directory/cache" --prefix "$directory/$1" \
    --override-channels --channel conda-forge "${@:2}" >/dev/null
  # CMake and the linker search their own prefixes, and would use the tools' libraries in place of Debian's.
  rm -rf -- "${directory:?}/$1"/{include,lib/{cmake,pkgconfig,libzstd.so}}
}

# add_compiler NAME MACHINE COMMAND_PREFIX: `--sysroot=/` selects Debian's glibc and libraries instead of conda-forge's.
add_compiler() {
  local tool
  create "$1" "gxx_impl_linux-${2/x86_64/64}=16"
  for tool in gcc g++; do
    printf '#!/usr/bin/env bash\nexec %q --sysroot=/ "$@"\n' "$directory/$1/bin/$2-conda-linux-gnu-$tool" >"$directory/bin/$3$tool"
    chmod 755 "$directory/bin/$3$tool"
  done
}

# add_tools PACKAGE COMMAND...
add_tools() {
  local name=${1%=*} tool
  create "$name" "$1"
  for tool in "${@:2}"; do
    ln -sf "../$name/bin/$tool" "$directory/bin/"
  done
}

if [[ ${1:-} == -h || ${1:-} == --help ]]; then
  usage
  exit 0
elif [[ ${1:--} == -* || ! ${*:2} =~ ^((node|arm64)\ ?)*$ ]]; then
  usage >&2
  exit 2
elif ! command -v micromamba >/dev/null; then
  echo 'install_toolchain: micromamba is not on the PATH. Install it, or get the tools another way: see docs/install.md' >&2
  exit 1
fi

directory=$(realpath -m -- "$1")
mkdir -p -- "$directory/bin"
add_compiler gcc "$(uname -m)" ''
ln -sf gcc "$directory/bin/cc"
ln -sf g++ "$directory/bin/c++"
add_tools cmake=4.4 cmake ctest
[[ ${*:2} != *node* ]] || add_tools nodejs=26 node npm npx
[[ ${*:2} != *arm64* ]] || add_compiler gcc-arm64 aarch64 aarch64-linux-gnu-
