#!/usr/bin/env bash
# Runs lint.sh on a small repository: each linter must reject a bad file, and only new files count.
# Exit codes: 0 passed; 77 skipped, because a linter is not available; anything else failed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
work=$(mktemp -d)
readonly work
trap 'rm -rf -- "$work"' EXIT
export CI=false OVERWATCH_BUILD=$work/build

# put PATH LINE...
put() {
  mkdir -p -- "$(dirname -- "$1")"
  printf '%s\n' "${@:2}" >"$1"
}

# lint STATUS [ARGUMENT...]: runs lint.sh, expects the exit code, and leaves what it printed in `output`.
lint() {
  local status=0
  output=$("$BASH" "$here/lint.sh" "${@:2}" 2>&1) || status=$?
  ((status != $1)) || return 0
  printf '%s\nlint.sh exited with %d instead of %d\n' "$output" "$status" "$1"
  exit $((status == 77 ? 77 : 1))
}

reports() {
  grep -qE -- "$1" <<<"$output" || {
    printf '%s\nThe output does not match: %s\n' "$output" "$1"
    exit 1
  }
}

git init --quiet "$work/tree"
cd "$work/tree"
put "$work/build/compile_commands.json" "[{\"command\": \"c++ -I$work/tree -c x.cpp\"}]"
put .gitignore .build/
put tests/tidy/lint_baseline.txt '# comment' old/bad.hpp old/bad.py old/bad.js
put old/bad.hpp 'inline int* none() { return 0; }'
put old/bad.py 'import os'
put old/bad.js 'debugger;'
put new/good.cpp '#include "old/bad.hpp"' 'int* also_none() { return none(); }'
put new/good.c 'int one(void) { return 1; }'
put new/good.mjs 'export const one = 1;'
put new/good.sh '#!/bin/sh' 'echo one'
put tests/untyped.py 'def same(x):' '    return x'
put tests/untyped.ts 'export const one: number = 1;'
put library/pyproject.toml '[project]'
put library/src/shop/__init__.py 'def price() -> int:' '    return 1'
put new/good.py 'import shop' '' 'total: int = shop.price()'
lint 0

put tests/bad.cpp 'int* nothing() { return 0; }'
put new/bad.hpp 'inline int* null() { return 0; }'
put new/bad.c 'int  same(int x) { return x == x; }'
put tests/bad.py 'import os'
put new/untyped.py 'def same(x):' '    return x'
put tests/bad.mjs 'debugger;'
put new/stray.ts 'export const one: number = 1;'
put web/tsconfig.json '{"compilerOptions": {"allowJs": true, "types": [], "lib": ["es2023"]}}'
cp "$here"/../../http/page/package{,-lock}.json web
put web/unchecked.js 'export const one = 1;'
put web/untyped.js '// @ts-check' 'export const same = (x) => x;'
put new/script '#!/bin/sh' 'cd nowhere'
mv old/bad.js old/moved.js
lint 1
reports '^lint: FAILED: baseline shellcheck ruff mypy biome tsc clang-format clang-tidy$'
reports 'old/bad.js does not exist'
reports 'old/moved.js:1:1 lint/suspicious/noDebugger'
reports 'tests/bad.mjs:1:1 lint/suspicious/noDebugger'
reports 'tests/bad.cpp:.*modernize-use-nullptr'
reports 'new/bad.hpp:.*modernize-use-nullptr'
reports 'new/bad.c:.*misc-redundant-expression'
reports 'tests/bad.py:.*F401'
reports 'new/untyped.py:.*no-untyped-def'
reports 'new/stray.ts: is not type-checked'
reports 'web/unchecked.js: is not type-checked'
reports 'web/untyped.js.*TS7006'
reports 'In new/script line 2'
lint 2 no/such.py

# With --since, clang-tidy checks what was changed, added or taken out of the baseline. The other linters check everything.
rm -r web new/stray.ts new/untyped.py new/good.py library new/good.mjs tests/{bad.mjs,untyped.ts} old/moved.js
git add --all
git -c user.name=test -c user.email=test@example.com commit --quiet --message=first
echo '// changed' >>new/bad.hpp
put new/added.cpp 'int* added() { return 0; }'
put tests/tidy/lint_baseline.txt old/bad.py
lint 1 --since HEAD
reports '^lint: clang-tidy, 3 file'
reports 'new/bad.hpp:.*modernize-use-nullptr'
reports 'new/added.cpp:.*modernize-use-nullptr'
reports 'old/bad.hpp:.*modernize-use-nullptr'
reports 'tests/bad.py:.*F401'
lint 1 --since 0123abc # not in this clone
reports 'tests/bad.cpp:.*modernize-use-nullptr'

# A machine without shellcheck.
mkdir "$work/bin"
ln -s "$(command -v git)" "$(command -v dirname)" "$work/bin"
PATH=$work/bin lint 77 new/good.sh
reports 'NOT RUN: shellcheck'
CI=true PATH=$work/bin lint 1 new/good.sh
reports 'FAILED: shellcheck'
