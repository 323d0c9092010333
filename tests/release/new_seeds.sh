#!/usr/bin/env bash
# Runs every simulation with seeds that no earlier run has used, and prints the first of them.
#
#   tests/release/new_seeds.sh SIMULATION [FIXED_SEEDS]
#
# SIMULATION is the program of tests/simulation. A seed that fails is added to FIXED_SEEDS (default:
# tests/simulation/fixed_seeds.txt), which makes it a test. OVERWATCH_SIMULATION_SEED repeats the run that printed it.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly runs=(log:2000 nodes:200 monitoring:100 workers:100 transfers:50 steps:100 edges:100 rollouts:100 repair:100) # NAME:SEEDS

if (($# < 1 || $# > 2)); then
  sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
readonly simulation=$1 fixed=${2:-$here/../simulation/fixed_seeds.txt}
readonly first=${OVERWATCH_SIMULATION_SEED:-$((1000000 + SRANDOM))} # the other tests use small seeds
if [[ ! $first =~ ^[0-9]+$ ]]; then
  printf 'new_seeds: OVERWATCH_SIMULATION_SEED must be an integer of 0 or more, not %s\n' "$first" >&2
  exit 2
fi

printf 'OVERWATCH_SIMULATION_SEED=%s\n' "$first"
status=0
for run in "${runs[@]}"; do
  name=${run%:*}
  printf 'simulation --of %s --seeds %s --from %s\n' "$name" "${run#*:}" "$first"
  output=$("$simulation" --of "$name" --seeds "${run#*:}" --from "$first" 2>&1) || status=1
  printf '%s\n' "$output"
  seed=$(sed -n '/^seed [0-9]*: /{s/^seed \([0-9]*\):.*/\1/p;q}' <<<"$output")
  [[ -n $seed ]] || continue
  grep -qE "^$name $seed( |\$)" "$fixed" || printf '%s %s\n' "$name" "$seed" >>"$fixed"
  printf 'FAILED: this seed is now the test simulation.fixed.%s.%s. Commit %s with the fix.\n' "$name" "$seed" "${fixed##*/}"
done
exit "$status"
