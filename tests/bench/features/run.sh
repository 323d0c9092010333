#!/usr/bin/env bash
# Measures each feature through each interface. See README.md.
#
#   run.sh OVERWATCH [--only FEATURE...] [--small]
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly root=$here/../../..
export BENCH_PROJECT=$root/.build/bench-workers

# shellcheck source=tests/bench/workers/project.sh
source "$here/../workers/project.sh"

for program in redis-server chromium-headless-shell curl; do
  command -v "$program" >/dev/null || {
    echo "run.sh: $program is missing. Run: apt-get install $program" >&2
    exit 1
  }
done
need_node
prepare_project "$here/../workers" "$BENCH_PROJECT"
cp "$here/node_loads.mjs" "$BENCH_PROJECT"
export PYTHONPATH=$root/http/clients/python:$root/tests/scenarios:$here/../growth:$here
exec python3 -B "$here/table.py" "$@"
