#!/usr/bin/env bash
# Packs one client library, and prints the package's path. Called by package.sh.
#
#   make_library.sh python|typescript OUTPUT
#
# Exits with code 3 if npm cannot download the TypeScript compiler.
set -euo pipefail

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
output=$(cd -- "${2:?usage: make_library.sh python|typescript OUTPUT}" && pwd)
stage=$(mktemp -d)
trap 'rm -rf -- "$stage"' EXIT

# Both tools write next to their sources, so they get a copy, without the results of earlier builds.
cd "$stage"
mkdir packed
cp -- "$root/LICENSE" .
case $1 in
  python)
    cp -r -- "$root"/http/clients/python/{overwatch,pyproject.toml,README.md} .
    /usr/bin/python3 -m pip wheel --quiet --no-index --no-build-isolation --wheel-dir packed . >&2
    ;;
  typescript)
    cp -r -- "$root"/http/clients/typescript/{src,package.json,package-lock.json,tsconfig.json,README.md} .
    npm ci --prefer-offline --no-audit --no-fund --ignore-scripts --fetch-retries=1 --fetch-timeout=30000 >&2 || exit 3
    npm pack --loglevel=warn --pack-destination packed >&2
    ;;
  *)
    printf 'make_library: the library is python or typescript, not %s\n' "$1" >&2
    exit 2
    ;;
esac
for package in packed/*; do
  mv -- "$package" "$output/"
  printf '%s\n' "$output/${package##*/}"
done
