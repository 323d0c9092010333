#!/usr/bin/env bash
# Clients of Socket.IO from npm against the engine alone.
#
#   clients_test.sh install DIRECTORY      puts the locked packages into DIRECTORY
#   clients_test.sh run DIRECTORY SERVER   runs clients.mjs against this program
#
# Exit codes: 0 passed, 77 skipped (the last line says why), anything else failed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here

# shellcheck source=tests/support/npm.sh
source "$here/../support/npm.sh"

main() {
  case "${1:-}/$#" in
    install/2)
      need_node
      install_packages "$here" "$2"
      ;;
    run/3)
      need_node
      need_packages "$2" socketio.install
      node "$here/clients.mjs" "$2" "$3"
      ;;
    *)
      sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
      return 2
      ;;
  esac
}

main "$@"
