#!/usr/bin/env bash
# Runs clang-tidy over the C and C++ files whose paths it reads, one per line, relative to the current directory (the
# top of the tree). It reports findings in those files only, not in other headers that they include.
#
#   git ls-files '*.cpp' | tests/tidy/judge.sh
#
# Include paths and macros come from the configured build directory in OVERWATCH_BUILD (default: configures .build/dev).
# C++ files of one top-level folder are checked together, because their shared headers take most of the time. The static
# analyzer runs on C only: on C++ it needs more than six minutes for the http folder alone. The preset `tidy` runs it on all.
#
# Exit codes: 0 no findings; 1 findings; 2 clang-tidy is missing.
set -euo pipefail

tools=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
readonly tools
readonly files_per_unit=128
readonly mb_per_unit=3584 # a unit of tests needs that much memory

# Older versions check the headers of libraries too, and then drop what they found there.
if ! command -v clang-tidy-22 >/dev/null; then
  printf 'clang-tidy-22 is missing. Run: config/install_packages.sh tidy\n' >&2
  exit 2
fi

# tidy_cpp FILE...: checks the files as one translation unit.
tidy_cpp() {
  local unit filter
  unit=$(mktemp "$units/XXXXXX.cpp")
  printf '#include "%s"\n' "${@/#/$PWD/}" >"$unit"
  filter=$(printf '%s\n' "$@" | sed 's/[][\.*+?(){}|^$]/\\&/g' | paste -sd '|')
  "${tidy[@]}" --checks='-clang-analyzer-*,-bugprone-suspicious-include' --header-filter="(^|/)($filter)\$" "$unit" \
    -- -std=c++23 "${flags[@]}"
}

# check FILE...: one C file, or C++ files. If names clash, the files with errors form a unit of their own.
check() {
  local status=0 output file clashing=() others=()
  if [[ $1 == *.[ch] ]]; then
    output=$("${tidy[@]}" --header-filter= "$1" -- -xc "${flags[@]}" 2>&1) || status=1
  else
    output=$(tidy_cpp "$@" 2>&1) || status=1
  fi
  if (($# == 1)) || [[ $output != *clang-diagnostic-error* ]]; then
    ((status == 0)) || printf '%s\n' "$output"
    return "$status"
  fi
  output=$(grep -F clang-diagnostic-error <<<"$output")
  for file in "$@"; do
    if [[ $output == *"/$file:"* ]]; then clashing+=("$file"); else others+=("$file"); fi
  done
  if ((${#clashing[@]} == 0 || ${#others[@]} == 0)); then
    clashing=("${@:1:$#/2}") others=("${@:$#/2+1}")
  fi
  status=0
  check "${clashing[@]}" || status=1
  check "${others[@]}" || status=1
  return "$status"
}

[[ -n ${OVERWATCH_BUILD:-} ]] || cmake --preset dev >/dev/null
commands=${OVERWATCH_BUILD:-.build/dev}/compile_commands.json
[[ -r $commands ]] || {
  printf '%s is missing: OVERWATCH_BUILD must name a configured build directory\n' "$commands" >&2
  exit 1
}
units=$(mktemp -d)
trap 'rm -rf -- "$units"' EXIT
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 # faster, as for the compiler
tidy=(clang-tidy-22 --quiet --config-file="$tools/.clang-tidy")
# One set of flags serves all: no two targets mean different things by one name.
mapfile -t flags < <(grep -oE -- ' (-isystem |-[DI]|--gcc-install-dir=)[^ ]+' "$commands" |
  sed 's/^ //; s/\\\\\\"/"/g; s/^-isystem /-isystem/' | sort -u)

declare -A files group
groups=() # each holds paths, one per line
while IFS= read -r path; do
  key=${path%%/*}
  if [[ $path == *.[ch] ]] || grep -q '^int main(' "$path"; then
    key=$path
  fi
  ((${files[$key]:-0} % files_per_unit)) || group[$key]=${#groups[@]}
  files[$key]=$((${files[$key]:-0} + 1))
  groups[${group[$key]}]+=$path$'\n'
done

jobs=$("$tools/config/build_jobs.sh" "$mb_per_unit")
for i in "${!groups[@]}"; do
  ((i < jobs)) || wait -n || true # a failure is recorded below
  mapfile -t paths <<<"${groups[i]%$'\n'}"
  (check "${paths[@]}" && touch "$units/$i.passed") &
done
wait
for i in "${!groups[@]}"; do
  [[ -e $units/$i.passed ]] || exit 1
done
