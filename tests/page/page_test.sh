#!/usr/bin/env bash
# The page in Chromium, against real nodes.
#
#   page_test.sh install DIRECTORY                        puts the locked packages into DIRECTORY
#   page_test.sh NAME DIRECTORY OVERWATCH [PICTURES]      runs NAME_test.mjs with this program
#
# CHROMIUM names the browser. The default is `chromium-headless-shell`, which has the same engine as `chromium` and needs
# half its processor time; without it, `chromium`.
# Exit codes: 0 passed, 77 skipped (the last line says why), anything else failed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here

# shellcheck source=tests/support/npm.sh
source "$here/../support/npm.sh"

main() {
  if (($# < 2)); then
    sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    return 2
  fi
  need_node
  if [[ $1 == install ]]; then
    install_packages "$here" "$2"
    return
  fi
  need_packages "$2" page.install
  CHROMIUM=${CHROMIUM:-$(command -v chromium-headless-shell || command -v chromium || true)}
  [[ -n $CHROMIUM ]] || skip "chromium is not installed"
  export CHROMIUM
  node "$here/$1_test.mjs" "${@:2}"
}

main "$@"
