#!/usr/bin/env bash
# Measures workers of the client libraries beside BullMQ, bee-queue and Celery. See README.md.
#
#   run.sh OVERWATCH [--quick] [--rounds N] [--only SYSTEM,...] [--load ROW,...] [--previous OVERWATCH [--previous-source DIR]] [--json]
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly root=$here/../../..
readonly project=$root/.build/bench-workers

# shellcheck source=tests/bench/workers/project.sh
source "$here/project.sh"

if [[ ! -x ${1:-} ]]; then
  sed -n '2,4s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
export PYTHON=${PYTHON:-/usr/bin/python3} PYTHONPATH=$root/http/clients/python:$here PYTHONDONTWRITEBYTECODE=1
if ! command -v redis-server >/dev/null || ! "$PYTHON" -c 'import celery, redis' 2>/dev/null; then
  echo 'run.sh: the peers are missing. Run: apt-get install redis-server python3-celery python3-redis' >&2
  exit 1
fi
need_node

prepare_project "$here" "$project"
for library in allocations slow_sync; do
  cc -O2 -shared -fPIC "$here/$library.c" -o "$project/$library.so"
done
exec node "$project/compare.mjs" "$@"
