#!/usr/bin/env bash
# Divides the cases of a GoogleTest program into CTest's tests: one for each suite, because starting a program often takes
# longer than a case. `overwatch_test` in tests/CMakeLists.txt calls it.
#
#   gtest_suites.sh PROGRAM --list [RELEASE...]    prints each test as: NAME LABEL FILTER
#   gtest_suites.sh PROGRAM ARGUMENT...            runs the program
#
# The label is `default`, except for what a RELEASE names: `*`, a suite, or `Suite.Prefix` for the cases that begin so.
# Each of those cases is a test of its own. A RELEASE that names nothing is an error.
set -euo pipefail

readonly program=${1:?usage: gtest_suites.sh PROGRAM --list [RELEASE...]}
[[ ${2:-} == --list ]] || exec "$@"

# This test fails if it is selected, so a program that is missing cannot go unnoticed.
if [[ ! -x $program ]]; then
  [[ ${3:-} == '*' ]] && label=release || label=default
  printf '%s_NOT_BUILT %s *\n' "${program##*/}" "$label"
  exit 0
fi

"$program" --gtest_list_tests --gtest_filter='*' | awk -v entries="${*:3}" '
  function finish() {
    if (kept)
      print suite, names(suite, "") ? "release" : "default", suite ".*" apart
    kept = 0
    apart = ""
  }
  # Whether an entry names this suite or, given a case, that case.
  function names(suite, test,    entry, found) {
    for (entry in used)
      if (test == "" ? entry == "*" || entry == suite : index(entry, ".") && index(suite "." test, entry) == 1)
        found = used[entry] = 1
    return found
  }
  BEGIN {
    for (i = split(entries, list); i > 0; --i)
      used[list[i]] = 0
  }
  /^[^ ]+\.( |$)/ {
    finish()
    suite = substr($1, 1, length($1) - 1)
  }
  /^  [^ ]/ {
    if (names(suite, $1)) {
      print suite "." $1, "release", suite "." $1
      apart = apart (apart == "" ? "-" : ":") suite "." $1
    } else {
      kept = 1
    }
  }
  END {
    finish()
    for (entry in used)
      if (!used[entry]) {
        print "RELEASE " entry " names no test. Correct it in CMakeLists.txt." >"/dev/stderr"
        exit 1
      }
  }'
