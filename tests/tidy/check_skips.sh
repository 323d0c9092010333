#!/usr/bin/env bash
# Copies CTest's output from standard input to standard output. If a test was skipped or disabled and LIST does not allow
# that, it says so above CTest's summary, which stays the end of the output. With CI=true it also fails.
#
#   ctest ... | tests/tidy/check_skips.sh LIST [LOG]
#
# LOG is CTest's LastTest.log. With it, a case that GoogleTest skipped counts under the name FOLDER.Suite.Case, and one that
# a Python or Node.js suite skipped as a skip of that suite.
# The output of the first failed tests is repeated above the summary, because a CI system may keep only the end of its log.
# Each line of LIST has a shell pattern of test names, white space, and the reason.
set -euo pipefail

readonly list=${1:?usage: check_skips.sh LIST [LOG]} log=${2:-}
[[ ${CI:-} == true ]] && verdict=FAILED || verdict=Note

patterns=()
problems=()
while read -r pattern reason || [[ -n $pattern ]]; do
  [[ -n $pattern && $pattern != '#'* ]] || continue
  [[ -n $reason ]] || problems+=("$pattern has no reason in $list")
  patterns+=("$pattern")
done <"$list"

is_allowed() {
  local pattern
  for pattern in "${patterns[@]}"; do
    # shellcheck disable=SC2053 # it is a pattern
    [[ $1 != $pattern ]] || return 0
  done
  return 1
}

# print_output NAME: what the test printed. Of a long output, the part from its first failure on, and the end.
print_output() {
  printf '== The output of %s\n' "$1"
  name=$1 awk '/^[0-9]+\/[0-9]+ Test: / { wanted = substr($0, index($0, ": ") + 2) == ENVIRON["name"] }
    /^<end of output>$/ { wanted = 0 }
    wanted { line[++count] = substr($0, 1, 400) }
    wanted && !first && /^ *not ok |^(FAIL|ERROR): |: Failure$|Sanitizer: |runtime error: / { first = count }
    END {
      for (i = 1; i <= count; ++i)
        if (count <= 120 || i > count - 40 || (first && i >= first && i < first + 80)) print line[i]
    }' "$log"
  echo
}

summary=()
failed=()
while IFS= read -r line || [[ -n $line ]]; do
  if ((${#summary[@]} == 0)) && ! [[ $line =~ ^[0-9]+%\ tests\ passed ]]; then
    printf '%s\n' "$line"
    continue
  fi
  summary+=("$line")
  if [[ $line =~ ^[[:space:]]+[0-9]+\ -\ (.+)\ \((Skipped|Disabled)\) ]] && ! is_allowed "${BASH_REMATCH[1]}"; then
    problems+=("${BASH_REMATCH[1]} did not run and is not in $list; ctest --verbose -R NAME shows why")
  elif [[ ${summary[*]} == *'tests FAILED:'* && $line =~ ^[[:space:]]+[0-9]+\ -\ (.+)\ \([^\(]+\) ]]; then
    failed+=("${BASH_REMATCH[1]}")
  fi
done

if [[ -f $log ]]; then
  for name in "${failed[@]:0:5}"; do
    print_output "$name"
  done
  while IFS= read -r name; do
    is_allowed "$name" || problems+=("$name skipped a case and is not in $list; ctest --verbose -R NAME shows which")
  done < <(awk '/^[0-9]+\/[0-9]+ Test: / { name = $3 }
    /^OK \(.*skipped=|^(#|ℹ) skipped [1-9]/ && !seen[name]++ { print name }' "$log")
  while IFS= read -r name; do
    is_allowed "$name" || problems+=("$name did not run and is not in $list; ctest --verbose -R SUITE shows why")
  done < <(awk '/^[0-9]+\/[0-9]+ Test: / { folder = substr($3, 1, index($3, ".")) }
    /^\[  SKIPPED \] [^ ]+\.[^ ]+ \([0-9]+ ms\)$/ { print folder $4 }' "$log")
fi

if ((${#problems[@]} > 0)); then
  printf '%s\n' "${problems[@]/#/$verdict: }"
  echo
fi
((${#summary[@]} == 0)) || printf '%s\n' "${summary[@]}"
[[ ${#problems[@]} == 0 || $verdict != FAILED ]]
