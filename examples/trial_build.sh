#!/usr/bin/env bash
# trial_build.sh: builds the node that the examples run, in a third of the time that a release takes: it is not optimized.
# tests/run.sh adds its tests to the same build.
# For the examples, which read it in; needs `root`.
set -euo pipefail

# shellcheck disable=SC2154 # `root` is that of the script that reads this in
overwatch=$root/.build/trial/runtime/overwatch
# Minutes that one processor takes to compile it.
readonly compile_minutes=12

build_trial() {
  "$root/config/install_packages.sh" trial
  local jobs
  jobs=$("$root/config/build_jobs.sh")
  if [[ -x $overwatch ]]; then
    printf 'Compiling changed files.\n'
  else
    printf 'Compiling an unoptimized build with %d jobs: about %d minutes the first time, seconds afterwards.\n' \
      "$jobs" $(((compile_minutes + jobs - 1) / jobs))
  fi
  export CCACHE_DEPEND=true                         # no separate preprocessor run for each new entry
  export NINJA_STATUS='[%p, %es] '                  # how far it is, and for how long it has been at it
  (cd "$root" && cmake --preset trial >/dev/null && cmake --build --preset trial --target overwatch -j "$jobs")
}
