#!/usr/bin/env bash
# Tests the guards of tests/run.sh against real CMake and CTest: unexpected skips, lost output, lost cases, and sources
# that nothing compiles.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
work=$(mktemp -d)
readonly work
trap 'rm -rf -- "$work"' EXIT

# expect pass|fail PATTERN COMMAND...: checks how the command ends, and that its output matches.
expect() {
  local result=pass
  output=$("${@:3}" 2>&1) || result=fail
  [[ $result == "$1" ]] && grep -qE -- "$2" <<<"$output" && return
  printf '%s\nExpected %s to %s and to print: %s\n' "$output" "${*:3}" "$1" "$2" | sed 's/^/> /'
  exit 1
}

# run_ctest CI LINE...: with these lines as the list of allowed skips.
run_ctest() {
  printf '%s\n' "${@:2}" >"$work/allowed.txt"
  ctest --test-dir "$work/build" 2>&1 | CI=$1 "$here/check_skips.sh" "$work/allowed.txt" \
    "$work/build/Testing/Temporary/LastTest.log"
}

mkdir -p "$work/source/part"
touch "$work/source/part/listed.cpp" "$work/source/shared.c"
echo 'add_custom_target(part SOURCES listed.cpp ../shared.c)' >"$work/source/part/CMakeLists.txt"
cat >"$work/source/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 4.4)
project(guards NONE)
enable_testing()
add_test(NAME a.passes COMMAND true)
add_test(NAME a.exits77 COMMAND sh -c "exit 77")
add_test(NAME b.prints/3 COMMAND echo SKIPPED)
add_test(NAME b.python COMMAND echo "OK (skipped=1)")
add_test(NAME b.node COMMAND echo "# skipped 2")
add_test(NAME d.node COMMAND echo "# skipped 0")
add_test(NAME c.disabled COMMAND true)
set_tests_properties(a.exits77 b.prints/3 PROPERTIES SKIP_RETURN_CODE 77 SKIP_REGULAR_EXPRESSION SKIPPED)
set_tests_properties(c.disabled PROPERTIES DISABLED ON)
add_subdirectory(part)
include("$here/../../config/cmake/overwatch_compiled_sources.cmake")
overwatch_require_compiled(check)
END
cmake -G Ninja -S "$work/source" -B "$work/build" >/dev/null

expect pass 'every source is compiled' cmake --build "$work/build"
touch "$work/source/part/forgotten_test.cpp"
expect fail 'part/forgotten_test.cpp' cmake --build "$work/build"

expect pass '^100% tests passed' run_ctest false
expect pass '^100% tests passed' run_ctest true '# comment' 'a.exits77 why' 'b.*  why' 'c.disabled why'
expect fail '^FAILED: a.exits77 did not run' run_ctest true 'a.exits why' 'b.* why' 'c.* why'
expect fail '^FAILED: b.prints/3 did not run' run_ctest true 'a.* why' 'c.* why'
expect fail '^FAILED: b.python skipped a case' run_ctest true 'a.* why' 'b.prints/3 why' 'b.node why' 'c.* why'
expect fail '^FAILED: b.node skipped a case' run_ctest true 'a.* why' 'b.p* why' 'c.* why'
expect fail '^FAILED: c.disabled did not run' run_ctest true 'a.* why' 'b.* why'
expect fail '^FAILED: c.\* has no reason' run_ctest true 'a.* why' 'b.* why' 'c.*'
expect pass 'c.disabled \(Disabled\)' tail -n 1 <<<"$output"

# In the place of a GoogleTest program: it lists three suites, and skips a case of the first.
cat >"$work/program" <<'END'
#!/bin/sh
case $1 in
  --gtest_list_tests) printf '%s\n' 'Running main()' Quick. '  One' '  Two' Mixed. '  Short' '  LongA' '  LongB' \
    'Sizes/Slow.  # TypeParam = int' '  Case/0  # GetParam() = 1' ;;
  *=Quick.*) echo '[  SKIPPED ] Quick.Two (0 ms)' ;;
esac
END
chmod 755 "$work/program"
suites() {
  "$here/../support/gtest_suites.sh" "$@" | paste -sd ,
}
listed='Quick default Quick.*,Mixed.LongA release Mixed.LongA,Mixed.LongB release Mixed.LongB'
listed+=',Mixed default Mixed.*-Mixed.LongA:Mixed.LongB,Sizes/Slow release Sizes/Slow.*'
expect pass "^${listed//\*/\\*}\$" suites "$work/program" --list Mixed.Long Sizes/Slow
expect pass '^Quick release [^,]*,Mixed release [^,]*,Sizes/Slow release [^,]*$' suites "$work/program" --list '*'
expect fail '^RELEASE Mix names no test' suites "$work/program" --list Mix
expect pass '^absent_NOT_BUILT default' suites "$work/absent" --list Mixed
echo "add_test(NAME g.Quick COMMAND $work/program --gtest_filter=Quick.*)" >>"$work/source/CMakeLists.txt"
cmake "$work/build" >/dev/null
expect fail '^FAILED: g.Quick.Two did not run' run_ctest true '[a-c].* why' 'g.Quick.One why'
expect pass '^Note: g.Quick.Two did not run' run_ctest false '[a-c].* why'
expect pass '^100% tests passed' run_ctest true '[a-c].* why' 'g.Quick.Two why'

cat >>"$work/source/CMakeLists.txt" <<'END'
add_test(NAME e.fails COMMAND sh -c "seq 500; echo 'not ok 7 - the cause'; seq 500; echo the last line; exit 1")
END
cmake "$work/build" >/dev/null
expect fail '^not ok 7 - the cause$' run_ctest true '* why'
expect pass '^the last line$' cat <<<"$output"
expect pass 'e.fails \(Failed\)' tail -n 9 <<<"$output"
