#!/usr/bin/env bash
# select_suites.sh TABLE COMMIT: selects the suites of TABLE (see tests/long_suites.sh) with a path that differs between
# COMMIT and the working tree. Run it at the top of the tree. If Git cannot compare them, it selects every suite.
#
# It prints one line for each suite: `run` or `omit`, the suite's expression, and the reason.
set -euo pipefail

readonly table=${1:-} base=${2:?usage: select_suites.sh TABLE COMMIT}

# changed_files PATH...: a README below the top describes its folder, and no long suite reads it.
changed_files() {
  set -- "$@" ':!*/README.md'
  git diff --name-only --no-renames "$base^{commit}" -- "$@" && git ls-files --others --exclude-standard -- "$@"
}

suite() {
  local files
  if ! files=$(changed_files "${@:2}" 2>/dev/null); then
    printf 'run  %-48s UNKNOWN BASE: Git cannot compare with %s; use a clone with the full history\n' "$1" "$base"
  elif [[ -n $files ]]; then
    printf 'run  %-48s %d changed file(s), first %s\n' "$1" "$(wc -l <<<"$files")" "${files%%$'\n'*}"
  else
    printf 'omit %-48s unchanged\n' "$1"
  fi
}

# shellcheck source=/dev/null
source "$table"
