# Sets up the npm project in which a benchmark runs.
# shellcheck shell=bash
set -euo pipefail

# shellcheck source=tests/support/npm.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/../../support/npm.sh"

# prepare_project SOURCE PROJECT: installs the packages of SOURCE and the TypeScript library, and copies the scripts.
prepare_project() {
  local shared
  shared=$(dirname -- "${BASH_SOURCE[0]}")
  (install_packages "$1" "$2") >&2
  "$shared/../../clients/typescript/run.sh" pack "$2/library" >"$2/pack.log" 2>&1 || {
    cat "$2/pack.log" >&2
    exit 1
  }
  mkdir -p "$2/node_modules/@overwatch"
  ln -sfn ../../library "$2/node_modules/@overwatch/client"
  cp "$shared/measure.mjs" "$2"
  cp "$1"/*.mjs "$2"
  unset OVERWATCH_URL OVERWATCH_KEY OVERWATCH_CA_FILE
}
