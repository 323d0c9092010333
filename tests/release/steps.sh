# The steps of `tests/run.sh --release`, which reads this file in and provides its functions and variables.
# shellcheck shell=bash disable=SC2154
set -euo pipefail

# check COMMAND...: notes a failure in the caller's `failed` and goes on, so that one long run shows all of them.
check() {
  "$@" || failed+=("$*")
}

# Replaces the node's binary in the `dev` build with the packaged one while the tests run. Test programs and scripts
# all take it from there, so none of them needs to know.
run_release() (
  local node=$root/.build/dev/runtime/overwatch work=$root/.build/release-test packages offset seed failed=() tarball=
  local test_seed=$((2 + SRANDOM % 99998)) # GoogleTest's seeds end at 99,999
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
  build dev
  start_job simulation-seeds tests/release/new_seeds.sh "$root/.build/dev/tests/simulation/simulation"
  start_job model-seeds tests/release/new_model_seeds.sh "$root/.build/dev/tests"
  check run_tests dev -R "$(tests_of package)" # these package the debug build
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
    check python3 -B "$root/tests/release/previous_programs.py" "$previous_file" "$node" "$root/.build/dev"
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
    check "$root/.build/dev/tests/cluster/test_requests" --gtest_brief=1 --gtest_filter='RandomRequestsTest.*' \
      --gtest_random_seed="$seed"
  done
  check finish_job simulation-seeds
  check finish_job model-seeds
  say "the benchmark of growth"
  check env --chdir="$work" "$root/tests/bench/growth/run.py" "$node" ${previous_file:+--previous "$previous_file"}
  check run_tests dev -E "$(tests_of package)"
  ((${#failed[@]} > 0)) || return 0
  say "these checks have failed"
  printf '%s\n' "${failed[@]}"
  return 1
)
