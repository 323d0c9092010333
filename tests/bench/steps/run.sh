#!/usr/bin/env bash
# Measures durable steps beside DBOS and Restate, the cost of sleeping tasks, or the failure list. See README.md.
#
#   run.sh compare OVERWATCH [--quick] [--rounds N] [--only SYSTEM,...] [--json]
#   run.sh sleeping|failures OVERWATCH [--quick] [--tasks N] [--json]
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly project=$here/../../../.build/bench-steps

# shellcheck source=tests/bench/workers/project.sh
source "$here/../workers/project.sh"

if [[ ! ${1:-} =~ ^(compare|sleeping|failures)$ || ! -x ${2:-} ]]; then
  sed -n '2,5s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
need_node
prepare_project "$here" "$project"

# Restate contacts GitHub at startup even with telemetry off, so everything runs in a network namespace of its own.
isolate=(unshare --net)
((EUID == 0)) || isolate+=(--map-current-user --keep-caps)
# shellcheck disable=SC2016 # the inner shell expands them
exec "${isolate[@]}" sh -c 'PATH=$PATH:/usr/sbin ip link set lo up && exec node "$@"' sh "$project/$1.mjs" "${@:2}"
