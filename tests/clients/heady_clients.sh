#!/usr/bin/env bash
# Heady's client from npm against a node.
#
#   heady_clients.sh PACKAGES OVERWATCH   with the packages of the test socketio.install
#
# Exit codes: 0 passed, 77 skipped (the last line says why), anything else failed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here

# shellcheck source=tests/support/npm.sh
source "$here/../support/npm.sh"

need_node
need_packages "$1" socketio.install
exec node "$here/heady_clients.mjs" "$1" "$2"
