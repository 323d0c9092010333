#!/usr/bin/env bash
# Checks the table of long suites against the tree, and tests their selection in a repository of its own.
set -euo pipefail

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
readonly root work
trap 'rm -rf -- "$work"' EXIT

fail() {
  printf '%s\n' "$@"
  exit 1
}

suite() {
  local path folder=${1%%\\.*}
  [[ $# -gt 1 && $1 != *[\(\ ]* ]] || fail "$1 needs a path, and may have no space or parenthesis"
  [[ -n $(find tests -maxdepth 3 -path "*/$folder/CMakeLists.txt") ]] || fail "$1: $folder is not a test folder"
  for path in "${@:2}"; do
    compgen -G "$path" >/dev/null || fail "$1: $path does not exist; correct tests/long_suites.sh"
  done
}

cd "$root"
# shellcheck source=/dev/null
source tests/long_suites.sh

# expect PATTERN: it matches the whole selection, with its lines joined and its spaces squeezed.
expect() {
  local output
  output=$("$root/tests/tidy/select_suites.sh" "$work/table" "$base" | paste -sd ' ' | tr -s ' ')
  # shellcheck disable=SC2053 # it is a pattern
  [[ $output == $1 ]] || fail "expected: $1" "but got:  $output"
}

commit() {
  git add .
  git -c user.name=test -c user.email=test@example.org commit --quiet --message change
}

export GIT_CONFIG_GLOBAL=/dev/null GIT_CEILING_DIRECTORIES=$work
printf '%s\n' 'suite a library README.md' "suite b 'b_test.*'" >"$work/table"
mkdir -p "$work/tree/library"
cd "$work/tree"
git init --quiet
echo text | tee library/{code,README.md} README.md b_test.py >library_notes
commit
base=$(git rev-parse HEAD)
expect 'omit a unchanged omit b unchanged'

echo more | tee library/README.md >library_notes
expect 'omit a unchanged omit b unchanged'

touch library/untracked
expect 'run a 1 changed file(s), first library/untracked omit b unchanged'

commit
echo uncommitted >README.md
expect 'run a 2 changed file(s), first README.md omit b unchanged'

mv b_test.py moved.py
commit
expect 'run a 2 * run b 1 changed file(s), first b_test.py'

git clone --quiet --depth 1 "file://$work/tree" "$work/shallow"
cd "$work/shallow"
expect 'run a UNKNOWN BASE* run b UNKNOWN BASE*'

rm -rf .git
expect 'run a UNKNOWN BASE* run b UNKNOWN BASE*'
