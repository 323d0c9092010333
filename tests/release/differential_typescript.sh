#!/usr/bin/env bash
# Compares the TypeScript library of the working tree with those of earlier releases, whose commits the clone must contain.
#
#   differential_typescript.sh NODE    runs the same handlers on each library, and compiles the typed programs of each release
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here root=$here/../.. package=http/clients/typescript
readonly releases=(0.3.0:81574990e7b3 0.4.0:0f3a734e1b15 0.5.0:830363c8b51a 0.6.0:1cd5fe08a4e2 0.7.0:c9979de2a35e) # oldest first

# shellcheck source=tests/support/npm.sh
source "$here/../support/npm.sh"

if [[ $# != 1 || ! -x $1 ]]; then
  sed -n '2,4s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
need_node 18.17.0
OVERWATCH_BINARY=$(realpath -- "$1")
export OVERWATCH_BINARY
unset OVERWATCH_URL OVERWATCH_KEY OVERWATCH_CA_FILE OVERWATCH_COMPAT OVERWATCH_STRICT_STEPS
work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT
install_packages "$root/$package" "$work"
cd "$work"

# install_library NAME: makes the folder NAME a project with the library whose sources are the archive on standard input
install_library() {
  local library=$1/node_modules/@overwatch/client
  mkdir -p "$library"
  echo '{"private": true}' >"$1/package.json"
  tar --extract --directory "$library"
  node_modules/.bin/tsc --project "$library" --noCheck
  cp "$here"/typescript_{handlers,worker}.mjs "$1"
}

compile() {
  node_modules/.bin/tsc --noEmit --strict --skipLibCheck --target es2022 --lib es2022 --module node16 --types node "$@"
}

tar --create --directory "$root/$package" src package.json tsconfig.json | install_library tree
failed=0
for release in "${releases[@]}"; do
  version=${release%:*} commit=${release#*:}
  if ! git -C "$root" cat-file -e "$commit^{commit}"; then
    echo "the commit $commit of release $version is not in this clone; fetch the full history" >&2
    exit 1
  fi
  git -C "$root" archive "$commit:$package" | install_library "$version"
  echo "compiling the typed programs of $version"
  mkdir "tree/$version"
  git -C "$root" archive "$commit:tests/clients/typescript" | tar --extract --directory "tree/$version" --wildcards '*.mts'
  cp "$here/typescript_typed_$version.mts" "$version"
  cp "$here/typescript_typed_$version.mts" "tree/$version"
  compile "$version"/*.mts "tree/$version"/*.mts || failed=1
done

cp "$here/differential_typescript.mjs" "$root/tests/clients/typescript/support.mjs" tree
node tree/differential_typescript.mjs "${releases[@]%:*}" || failed=1
exit "$failed"
