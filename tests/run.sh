#!/usr/bin/env bash
# Installs what is missing, builds, and runs the tests. Ends with CTest's summary; exits non-zero when
# anything failed. Works from any directory, as root or as a user with sudo.
#
#   tests/run.sh                 builds one configuration and runs every test once, except those that build packages
#   tests/run.sh --dev FOLDER... the incremental build, and the tests of these folders (such as `cli`) or of all
#   tests/run.sh --ci            --format, --lint and every test once; code that parses input runs under ASan and UBSan.
#                                clang-tidy and tests/long_suites.sh cover only what has changed since `passed_commit`
#   tests/run.sh --asan          only the unit tests, under AddressSanitizer and UBSan
#   tests/run.sh --whole         only the tests of whole nodes and programs, without sanitizers
#   tests/run.sh --format        only clang-format
#   tests/run.sh --lint          only the linters and type checkers, on new files (tests/tidy/lint.sh)
#   tests/run.sh --tsan          only the tests of actors and threads under ThreadSanitizer
#   tests/run.sh --tidy          only clang-tidy over all sources
#   tests/run.sh --all           all of the above, with more seeds and files in the largest tests
#   tests/run.sh --release       --lint; builds the packages; runs the whole-node tests, the kill -9 rounds, the whole rehearsal
#                                and the benchmark of growth on their binary, all long suites, and the
#                                simulations and other random tests with new seeds
#   tests/run.sh --release FILE  the same with an existing overwatch package (.deb) or binary
#   tests/run.sh --release --previous BINARY   also upgrades a cluster of the previous release, node by node, runs that
#                                release's library tests and examples against the new libraries and node, and compares
#                                the libraries with those of earlier releases
#   tests/run.sh ... -- A        passes A to CTest, for example: tests/run.sh --dev actors -- -R SchedulerTest
#
# Options can be combined. The tests without sanitizers run first, and their summary is repeated at the end.
# Only --release chooses new seeds, and a failed test is never retried. With CI=true, a missing linter fails the run, and so
# does a skipped test that is not in tests/allowed_skips.txt.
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
# are here because the sanitized build has none.
readonly unsanitized='backup\.(LargeTest|CrashTest|ManyFilesTest|CreateTest\.KeepsManyRandomTrees)|storage\.ReplacementCrashTest|user_task\.UserTaskTest\.(Flood|HugeLine)|simulation\.NodeSimulationTest\.(Finds|Nothing|Runs)|mcp\.AgentTest|mcp\.FaultyServerNodeTest'
# A commit of main that has passed CI. --ci gives clang-tidy and the long suites what has changed since. Raise it when CI grows.
readonly passed_commit=5fee6d91
readonly threaded=(messages actors http handlers system health user_task)
# Of these, what needs threads of CAF's: their synchronisation is invisible to it, so its reports would be false.
readonly real_scheduler='PoolTest|JournalTest\.Checkpoint'
# Folders that --release leaves out: their tests do not run the node's binary, or (package) make their own package.
readonly not_for_release=(actors edge rules simulation series snapshots runtime init_system notify cli health_monitor tidy
  package release)
# Folders that do not run the node's binary but have random tests or long suites. --release runs them with a new seed.
readonly randomized=(actors backup cli http maintenance series snapshots storage)
# Tests at once. Many wait; still more would make those with real processes wait for each other on a small machine.
readonly parallel_tests=3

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
# everything without one. The name of a test program, such as test_bench, builds only that program.
configure() {
  local folder
  say "building $1 with $jobs compiler(s)"
  cmake --preset "$1" -S "$root" >/dev/null
  compile=(cmake --build "$root/.build/$1" -j "$jobs")
  # In a fresh clone nearly every file misses the compiler cache. The depend mode spares each miss a run of the preprocessor.
  [[ ${CI:-} != true ]] || compile=(env CCACHE_DEPEND=1 "${compile[@]}")
  for folder in "${@:2}"; do
    if [[ $folder == test_* ]]; then
      compile+=(--target "$folder")
    else
      compile+=(--target "$(test_folders | grep "/$folder\$")/all")
    fi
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

# any_of(expressions...)
any_of() {
  local IFS='|'
  printf '%s' "$*"
}

# Divides the long suites into `selected_suites` and `omitted_suites`. Without --ci, both stay empty.
select_long_suites() {
  local verdict expression
  suite_selection=$(cd "$root" && tests/tidy/select_suites.sh tests/long_suites.sh "$passed_commit")
  while read -r verdict expression _; do
    if [[ $verdict == run ]]; then selected_suites+=("$expression"); else omitted_suites+=("$expression"); fi
  done <<<"$suite_selection"
  print_long_suites
}

print_long_suites() {
  say "long suites, by the changes since $passed_commit"
  printf '%s\n' "$suite_selection"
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
    ctest --test-dir "$root/.build/$preset" -j "${at_once:-$parallel_tests}" --output-on-failure --no-tests=error \
    "$@" "${ctest_options[@]}" 2>&1 | "$root/tests/tidy/check_skips.sh" "$root/tests/allowed_skips.txt" \
    "$root/.build/$preset/Testing/Temporary/LastTest.log"
}

# test_sanitized(folders...)
test_sanitized() {
  ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1:allocator_may_return_null=1 \
    UBSAN_OPTIONS=print_stacktrace=1 run_tests asan -R "$(tests_of "$@")" \
    -E "$(any_of "$unsanitized" "${selected_suites[@]}" "${omitted_suites[@]}")"
}

run_bytes() {
  finish_job asan-build
  start_job lint tests/tidy/lint.sh --since "$passed_commit" # these tests leave a third of the processor time unused
  test_sanitized "${sanitized[@]}"
}

run_asan() {
  build asan "${sanitized[@]}" "${sanitized_apart[@]}"
  test_sanitized "${sanitized[@]}" "${sanitized_apart[@]}"
}

run_tsan() {
  build tsan "${threaded[@]}"
  TSAN_OPTIONS="halt_on_error=1:second_deadlock_stack=1:suppressions=$root/tests/tsan.supp" \
    run_tests tsan -R "$(tests_of "${threaded[@]}")" -E "$real_scheduler"
}

# The folders whose tests the usual sanitized run does not have.
whole_folders() {
  local path folder
  for path in $(test_folders); do
    folder=${path##*/}
    [[ $folder == support || " ${sanitized[*]} " == *" $folder "* ]] || printf '%s\n' "$folder"
  done
}

# The selected long suites of all folders run here, without sanitizers, as with --release. '^$' matches no test.
run_whole() {
  local folders
  mapfile -t folders < <(whole_folders)
  at_once=4 run_tests once -R "$(any_of "$(tests_of "${folders[@]}")" "$unsanitized" "${selected_suites[@]}")" \
    -LE benchmark -E "$(any_of '^$' "${omitted_suites[@]}")"
}

# check COMMAND...: notes a failure in the caller's `failed` and goes on, so that one long run shows all of them.
check() {
  "$@" || failed+=("$*")
}

# Replaces the node's binary in the `once` build with the packaged one while the tests run. Test programs and scripts
# all take it from there, so none of them needs to know.
run_release() (
  local node=$root/.build/once/runtime/overwatch work=$root/.build/release-test folders packages offset seed failed=() tarball=
  local test_seed=$((2 + SRANDOM % 99998)) # GoogleTest's seeds end at 99,999
  mapfile -t folders < <(whole_folders | grep -vxF -f <(printf '%s\n' "${not_for_release[@]}"))
  mkdir -p "$work"
  if [[ -z $release_file ]]; then
    say "building the packages"
    packages=$("$root/config/package.sh")
    release_file=$(grep '/overwatch_[^/]*\.deb$' <<<"$packages")
    tarball=$(grep '\.tar\.gz$' <<<"$packages")
  fi
  if [[ $release_file == *.deb ]]; then
    dpkg-deb --fsys-tarfile "$release_file" | tar --extract --to-stdout ./usr/bin/overwatch >"$work/packaged"
  else
    cp -- "$release_file" "$work/packaged"
  fi
  chmod 755 "$work/packaged"
  touch --date=@1 "$work/packaged" # if this script is killed, the next build replaces it
  build once "${folders[@]}" "${randomized[@]}" simulation package
  start_job simulation-seeds tests/release/new_seeds.sh "$root/.build/once/tests/simulation/simulation"
  start_job model-seeds tests/release/new_model_seeds.sh "$root/.build/once/tests"
  check run_tests once -L package # these package the debug build
  check run_tests once -R "$(tests_of "${randomized[@]}" simulation)"
  mv -- "$node" "$work/built"
  trap 'stop_jobs; mv -- "$work/built" "$node"' EXIT
  mv -- "$work/packaged" "$node"
  say "release under test: $release_file"
  "$node" --version
  if [[ -n $previous_file ]]; then
    say "upgrading a cluster of $("$previous_file" --version)"
    check python3 -B "$root/tests/cluster/upgrade_test.py" "$previous_file" "$node"
    check python3 -B "$root/tests/cluster/large_values_test.py" "$node" "$previous_file"
    check python3 -B "$root/tests/release/going_back.py" "$node" "$previous_file"
    say "the API, commands, options and metrics of both releases"
    check python3 -B "$root/tests/release/api/compare.py" "$previous_file" "$node"
    say "library tests and examples of $("$previous_file" --version)"
    check python3 -B "$root/tests/release/previous_programs.py" "$previous_file" "$node" "$root/.build/once"
  fi
  say "the wheel and the npm package"
  check "$root/tests/clients/typescript/run.sh" pack "$work/typescript"
  check python3 -B "$root/tests/package/wrapped_test.py" "${tarball:-$node}" "$work/typescript"
  say "the rehearsal of a deploy"
  check python3 -B "$root/tests/rehearsal/deploy.py" "$node" 1000
  say "the rehearsal of routine operations"
  check python3 -B "$root/tests/rehearsal/rehearsal.py" "$node" "$work/typescript" one_node three_nodes \
    reboots quorum ${previous_file:+--previous "$previous_file"}
  for offset in {1..10}; do
    seed=$(((test_seed + offset) % 99999 + 1))
    say "random requests with seed $seed"
    check "$root/.build/once/tests/cluster/test_requests" --gtest_brief=1 --gtest_filter='RandomRequestsTest.*' \
      --gtest_random_seed="$seed"
  done
  check finish_job simulation-seeds
  check finish_job model-seeds
  say "the benchmark of growth"
  check env --chdir="$work" "$root/tests/bench/growth/run.py" "$node" ${previous_file:+--previous "$previous_file"}
  at_once=4 check run_tests once -R "$(tests_of "${folders[@]}")"
  ((${#failed[@]} > 0)) || return 0
  say "these checks have failed"
  printf '%s\n' "${failed[@]}"
  return 1
)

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

main() {
  local steps=() step folders=() selection=() later=no log=$root/.build/tests.log
  declare -gA background=()
  ctest_options=()
  selected_suites=()
  omitted_suites=()
  release_file=
  previous_file=
  while (($# > 0)); do
    case "$1" in
      --asan | --tsan | --tidy | --whole | --format | --lint) steps+=("${1#--}") ;;
      --ci) steps+=(format lint bytes whole) ;;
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
      --changed) steps+=(lint) ;;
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
  ((${#steps[@]} > 0)) || steps=(once)
  [[ -z $previous_file ]] || has release || reject "--previous needs --release"

  if has tidy || has format || has lint || [[ ${CI:-} == true ]]; then
    "$root/config/install_packages.sh" tidy
  else
    "$root/config/install_packages.sh" tests
  fi
  jobs=$("$root/config/build_jobs.sh")

  ! has bytes || select_long_suites

  # What is wrong everywhere shows in the first minutes.
  ! has format || run_format
  if has dev; then
    build dev "${folders[@]}"
    export OVERWATCH_BUILD=$root/.build/dev
  elif has once; then
    build once
  elif has whole; then
    mapfile -t folders < <(whole_folders | sed 's/^bench$/test_bench/') # no test of this run needs overwatch-bench
    folders+=("${selected_suites[@]%%\\.*}")                           # each expression begins with its folder
    build once "${folders[@]}" backup storage user_task mcp            # the latter for `unsanitized`
    export OVERWATCH_BUILD=$root/.build/once
  fi
  ! has tidy || run_tidy
  if has bytes; then
    configure asan "${sanitized[@]}"
    start_job asan-build "${compile[@]}"
  elif has lint; then
    start_job lint tests/tidy/lint.sh
  fi
  if has dev; then
    # CTest heeds only the last -R, so one from the command line replaces this one.
    ((${#folders[@]} == 0)) || selection=(-R "$(tests_of "${folders[@]}")")
    run_tests dev "${selection[@]}" | tee "$log"
  elif has once; then
    at_once=4 run_tests once -LE 'benchmark|package'
  elif has whole; then
    run_whole | tee "$log"
  fi
  if has bytes; then
    run_bytes
    later=yes
  fi
  ! has lint || finish_job lint || (($? == 77)) # 77: a linter is not available, and the log says which
  for step in tsan asan release; do
    has "$step" || continue
    "run_$step"
    later=yes
  done
  if [[ $later == yes ]] && { has dev || has whole; }; then
    ! has bytes || print_long_suites # a CI system may keep only the end of its log
    print_slowest "$log"
    say "summary of the tests without sanitizers"
    sed -n '/% tests passed/,$p' "$log"
  fi
}

main "$@"
