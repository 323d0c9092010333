#!/usr/bin/env bash
# Installs what is missing, builds, and runs the tests. Ends with CTest's summary; exits non-zero when
# anything failed. Works from any directory, as root or as a user with sudo.
#
#   tests/run.sh                 the tests with the label `default`, in the build of the quickstart
#   tests/run.sh --dev FOLDER... the incremental build, and the labels `default` and `release` of these folders (such as `cli`)
#                                or of all; warnings are errors
#   tests/run.sh --ci            --format, --lint and the label `default`; code that parses input runs under ASan and UBSan.
#                                It adds all tests of the web UI or of a library that differs from `passed_commit`, and
#                                clang-tidy checks only the files that do
#   tests/run.sh --asan          only the unit tests, under AddressSanitizer and UBSan
#   tests/run.sh --format        only clang-format
#   tests/run.sh --lint          only the linters and type checkers, on new files (tests/tidy/lint.sh)
#   tests/run.sh --tsan          only the tests of actors and threads under ThreadSanitizer
#   tests/run.sh --tidy          only clang-tidy over all sources
#   tests/run.sh --all           --dev and these five, with more seeds and files in the largest tests
#   tests/run.sh --release       --lint; builds the packages; runs both labels with new seeds, the whole rehearsal and the
#                                benchmark of growth on their binary
#   tests/run.sh --release FILE  the same with an existing overwatch package (.deb) or binary
#   tests/run.sh --release --previous BINARY   also upgrades a cluster of the previous release, node by node, runs that
#                                release's library tests and examples against the new libraries and node, and compares
#                                the libraries with those of earlier releases
#   tests/run.sh ... -- A        passes A to CTest, for example: tests/run.sh --dev actors -- -R SchedulerTest
#
# Options can be combined. Only --release chooses new seeds, and a failed test is never retried. With CI=true, a missing
# linter fails the run, and so does a skipped test that is not in tests/allowed_skips.txt.
set -euo pipefail

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
readonly root

# Folders whose tests run under the sanitizers too: our own code, in its own process. ThreadSanitizer knows nothing of
# what happens inside Debian's libraries, so it gets what runs on CAF's deterministic scheduler or on our own threads.
readonly sanitized=(messages storage config http socketio handlers system health monitors user_task security backup maintenance
  replication fuzz vehicles obd2 edge rules cli mcp notify)
# Likewise, but only with --asan: these tests are slow to build and to run there, and parse no outside input.
readonly sanitized_apart=(actors simulation)
# Of these, what measures its own memory, or is killed a hundred times: too slow there. The tests of mcp that start a node
# are here because the sanitized build has none. In the folders of `sanitized`, all of these have the label `release`.
readonly unsanitized='backup\.(LargeTest|CrashTest|ManyFilesTest|CreateTest\.KeepsManyRandomTrees)|storage\.ReplacementCrashTest|user_task\.UserTaskTest\.(Flood|HugeLine)|simulation\.NodeSimulationTest($|\.Finds|\.Runs)|mcp\.AgentTest|mcp\.FaultyServerNodeTest'
# A commit of main that has passed CI. --ci looks more closely at what differs from it. Raise it when CI grows.
readonly passed_commit=206ae05d
readonly threaded=(messages actors http handlers system health user_task)
# Of these, what needs threads of CAF's: their synchronisation is invisible to it, so its reports would be false.
# A case can be named here only if it is a test of its own, which RELEASE makes it.
readonly real_scheduler='PoolTest|JournalTest\.Checkpoint'
# Tests at once. Many wait; still more would make those with real processes wait for each other on a small machine.
readonly parallel_tests=4

usage() {
  sed -n '2,/^set /s/^# \{0,1\}//p' "$root/tests/run.sh"
}

reject() {
  printf 'run.sh: %s\n' "$*" >&2
  exit 2
}

say() {
  printf '\n== %s (%d:%02d)\n' "$1" $((SECONDS / 60)) $((SECONDS % 60))
}

# The topmost folders with a CMakeLists.txt, such as tests/http and tests/tasks/backup. Their tests are named after the last
# component.
test_folders() {
  (cd "$root" && find tests -mindepth 1 -maxdepth 2 -type d -exec test -f {}/CMakeLists.txt \; -print -prune)
}

# configure(preset folders...): sets `compile` to the command that builds the tests of these folders and what they need, or
# everything without one.
configure() {
  local folder
  say "building $1 with $jobs compiler(s)"
  cmake --preset "$1" -S "$root" -DOVERWATCH_TESTS=ON >/dev/null
  compile=(cmake --build "$root/.build/$1" -j "$jobs")
  # In a fresh clone nearly every file misses the compiler cache. The depend mode spares each miss a run of the preprocessor.
  [[ $1 == dev ]] || compile=(env CCACHE_DEPEND=1 "${compile[@]}")
  for folder in "${@:2}"; do
    compile+=(--target "$(test_folders | grep "/$folder\$")/all")
  done
}

build() {
  configure "$@"
  "${compile[@]}"
}

# The expression that selects the tests of these folders.
tests_of() {
  local IFS='|'
  printf '^(%s)\.' "$*"
}

# run_tests(preset ctest options...). A failure ends the script; what was printed last is CTest's summary.
# Random tests get `test_seed`, unless the caller of this script has set their own variable.
run_tests() {
  local preset=$1 seed=${test_seed:-1}
  shift
  say "testing $preset with seed $seed"
  RC_PARAMS=${RC_PARAMS:-seed=$seed} GTEST_RANDOM_SEED=${GTEST_RANDOM_SEED:-$seed} \
    OVERWATCH_KILL_SEED=${OVERWATCH_KILL_SEED:-$seed} OVERWATCH_FAULT_SEED=${OVERWATCH_FAULT_SEED:-$seed} \
    OVERWATCH_LIMITS_SEED=${OVERWATCH_LIMITS_SEED:-$seed} \
    ctest --test-dir "$root/.build/$preset" -j "$parallel_tests" --output-on-failure --no-tests=error \
    "$@" "${ctest_options[@]}" 2>&1 | "$root/tests/tidy/check_skips.sh" "$root/tests/allowed_skips.txt" \
    "$root/.build/$preset/Testing/Temporary/LastTest.log"
}

# test_sanitized(ctest options...)
test_sanitized() {
  ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1:allocator_may_return_null=1 \
    UBSAN_OPTIONS=print_stacktrace=1 run_tests asan -E "$unsanitized" "$@"
}

run_asan() {
  build asan "${sanitized[@]}" "${sanitized_apart[@]}"
  test_sanitized -R "$(tests_of "${sanitized[@]}" "${sanitized_apart[@]}")"
}

run_tsan() {
  build tsan "${threaded[@]}"
  TSAN_OPTIONS="halt_on_error=1:second_deadlock_stack=1:suppressions=$root/tests/tsan.supp" \
    run_tests tsan -R "$(tests_of "${threaded[@]}")" -E "$real_scheduler"
}

# list_tests(preset ctest options...)
list_tests() {
  ctest --test-dir "$root/.build/$1" --show-only "${@:2}" | sed -n 's/^ *Test *#[0-9]*: //p'
}

# add_if_changed NAME PATH...: prints the tests whose names begin so, if a path differs from `passed_commit` or the clone
# lacks that commit.
add_if_changed() {
  ! git -C "$root" diff --quiet "$passed_commit" -- "${@:2}" ':!*/README.md' ':!*/CMakeLists.txt' || return 0
  printf 'Adding all tests of %s, which differs from %s\n' "$1" "$passed_commit" >&2
  list_tests ci -R "^$1\\."
}

# Each folder runs once, with or without the sanitizers. The sanitized build uses the time in which the other tests wait.
run_ci() {
  local plain names=$root/.build/ci/selected.txt log=$root/.build/ci/tests.log
  mapfile -t plain < <(test_folders | sed 's|.*/||' | grep -vxF -f <(printf '%s\n' support "${sanitized[@]}"))
  build ci "${plain[@]}"
  configure asan "${sanitized[@]}"
  start_job asan-build "${compile[@]}"
  {
    list_tests ci -R "$(tests_of "${plain[@]}")" -L default
    add_if_changed page http/page tests/page
    add_if_changed clients.python {http,tests}/clients/python
    add_if_changed clients.typescript {http,tests}/clients/typescript tests/clients/scenario
  } >"$names"
  run_tests ci --tests-from-file "$names" | tee "$log"
  finish_job asan-build
  OVERWATCH_BUILD=$root/.build/ci start_job lint tests/tidy/lint.sh --since "$passed_commit"
  test_sanitized -R "$(tests_of "${sanitized[@]}")" -L default
  finish_job lint || (($? == 77))
  print_slowest "$log"
  say "summary of the tests without sanitizers"
  sed -n '/% tests passed/,$p' "$log"
}

# CTest heeds only the last -R, so one from the command line replaces this one.
run_dev() {
  local selection=()
  ((${#folders[@]} == 0)) || selection=(-R "$(tests_of "${folders[@]}")")
  build dev "${folders[@]}"
  run_tests dev "${selection[@]}"
}

run_default() {
  build trial
  run_tests trial -L default
}

run_lint() {
  say "linters"
  (cd "$root" && tests/tidy/lint.sh) || (($? == 77)) # 77: a linter is not available, and the output says which
}

run_format() {
  say "clang-format"
  if [[ $(clang-format --version) != *" version 14."* ]]; then
    printf 'NOT RUN: the sources are formatted by clang-format 14, and other versions format differently\n'
    [[ ${CI:-} != true ]]
    return
  fi
  (cd "$root" && git ls-files '*.cpp' '*.hpp' | xargs -P "$jobs" -n 200 clang-format --dry-run --Werror)
}

# start_job NAME COMMAND...: runs it in the background, in the processor time that the following steps leave unused. Linux
# shares the processors equally among sessions (autogroups), and browsers and daemons start their own. So the job gets a
# session with the lowest priority; without autogroups, `nice` has that effect.
start_job() {
  mkdir -p "$root/.build"
  env --chdir="$root" setsid sh -c 'echo 19 2>/dev/null >/proc/self/autogroup; exec nice -n 19 "$@"' sh "${@:2}" \
    </dev/null >"$root/.build/$1.log" 2>&1 &
  background[$1]=-$!
  trap stop_jobs EXIT
}

stop_jobs() {
  kill -- "${background[@]}" 2>/dev/null || true
}

# finish_job NAME: waits for it, prints its output and returns its status.
finish_job() {
  local status=0
  say "waiting for $1"
  wait "${background[$1]#-}" || status=$?
  unset "background[$1]"
  cat "$root/.build/$1.log"
  return "$status"
}

run_tidy() {
  say "clang-tidy"
  (cd "$root" && git ls-files '*.cpp' '*.hpp' | tests/tidy/judge.sh)
}

# print_slowest(log): the 20 slowest tests in CTest's output.
print_slowest() {
  say "the 20 slowest tests, in seconds"
  sed -nE 's/^ *[0-9]+\/[0-9]+ +Test +#[0-9]+: ([^ ]+) .* ([0-9]+)\.[0-9]+ sec$/\2 \1/p' "$1" | sort -rn | sed -n 1,20p
}

# Whether a step is wanted.
has() {
  [[ " ${steps[*]} " == *" $1 "* ]]
}

# shellcheck source=tests/release/steps.sh
source "$root/tests/release/steps.sh"

main() {
  local steps=() step folders=() packages=all-tests
  declare -gA background=()
  ctest_options=()
  release_file=
  previous_file=
  while (($# > 0)); do
    case "$1" in
      --asan | --tsan | --tidy | --format | --lint) steps+=("${1#--}") ;;
      --ci) steps+=(format ci) ;;
      --dev)
        steps+=(dev)
        while [[ ${2:--} != -* ]]; do
          folders+=("$(basename -- "$2")")
          [[ $'\n'$(test_folders)$'\n' == *"/${folders[-1]}"$'\n'* ]] ||
            reject "$2 is not a test folder; choose from: $(test_folders | sed 's|.*/||' | sort | xargs)"
          shift
        done
        ;;
      --previous)
        [[ -f ${2:-} && -x $2 ]] || reject "--previous takes the previous release's overwatch binary, not '${2:-}'"
        previous_file=$(realpath -- "$2")
        shift
        ;;
      --release)
        steps+=(lint release)
        if [[ ${2:--} != -* ]]; then
          [[ -f $2 ]] || reject "--release takes an overwatch package or binary, and $2 is not a file"
          release_file=$(realpath -- "$2")
          shift
        fi
        ;;
      --all)
        steps+=(format lint tidy tsan asan dev)
        export OVERWATCH_EXHAUSTIVE=1
        ;;
      -h | --help)
        usage
        exit 0
        ;;
      --)
        shift
        ctest_options=("$@")
        break
        ;;
      *)
        usage >&2
        exit 2
        ;;
    esac
    shift
  done
  ((${#steps[@]} > 0)) || steps=(default) packages=tests
  [[ -z $previous_file ]] || has release || reject "--previous needs --release"

  ! { has tidy || has format || has lint; } || packages=tidy
  "$root/config/install_packages.sh" "$packages"
  jobs=$("$root/config/build_jobs.sh")

  # What is wrong everywhere shows in the first minutes, and CTest's summary comes last.
  for step in format lint tidy tsan asan default dev ci release; do
    ! has "$step" || "run_$step"
  done
}

main "$@"
