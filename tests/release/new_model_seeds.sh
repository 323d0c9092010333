#!/usr/bin/env bash
# Runs the seeded tests of scheduling and delivery with seeds that no earlier run has used.
#
#   tests/release/new_model_seeds.sh TESTS
#
# TESTS is the folder `tests` of a build. Each command is printed before it runs, so that it can be repeated.
set -euo pipefail

if (($# != 1)); then
  sed -n '2,6s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
readonly actors=$1/actors/test_actors health=$1/actors/health/test_health_actors
readonly first=$((1000000 + SRANDOM % 1000000000)) # the other tests use small seeds
status=0

run() {
  printf '%s\n' "$*"
  env "$@" --gtest_brief=1 2> >(grep -v ' warning scheduler ' >&2) || status=1 # the models fail tasks on purpose
}

run "OVERWATCH_SCHEDULING_SEEDS=$first-$((first + 999))" "$actors" '--gtest_filter=SchedulingSimulationTest.*'
run "OVERWATCH_SCHEDULING_SEEDS=$first-$((first + 999))" "$actors" '--gtest_filter=StartRuleTest.*'
run "OVERWATCH_SCHEDULING_SEEDS=$first-$((first + 49))" "$actors" '--gtest_filter=StartBoundsTest.*'
run "OVERWATCH_DELIVERY_SEEDS=$first-$((first + 199))" "$health" '--gtest_filter=DeliveryRuleTest.HoldsInRandomHistories'
exit "$status"
