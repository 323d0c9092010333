#!/usr/bin/env bash
# The tests of the API's description that need Node.js and packages from npm.
#
#   npm_test.sh install DIRECTORY              puts the locked packages into DIRECTORY
#   npm_test.sh lint DIRECTORY OVERWATCH       the document that a node of this program serves is free of findings
#   npm_test.sh responses DIRECTORY OVERWATCH  such a node responds as the document says
#   npm_test.sh client DIRECTORY OVERWATCH     a client that is generated from the document compiles and works
#
# Exit codes: 0 passed, 77 skipped (the last line says why), anything else failed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here

# shellcheck source=tests/support/npm.sh
source "$here/../support/npm.sh"

# prepare MODE DIRECTORY OVERWATCH: saves the document as DIRECTORY/MODE/openapi.json
prepare() {
  need_node
  need_packages "$2" openapi.install
  mkdir -p "$2/$1"
  node "$here/save_document.mjs" "$3" "$2/$1/openapi.json"
}

main() {
  local mode=${1:-} directory=${2:-}
  case "$mode/$#" in
    install/2)
      need_node
      install_packages "$here" "$directory"
      ;;
    lint/3)
      prepare "$@"
      REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true \
        "$directory/node_modules/.bin/redocly" lint --config "$here/redocly.yaml" "$directory/lint/openapi.json"
      ;;
    responses/3)
      prepare "$@"
      node "$here/responses.mjs" "$directory" "$directory/responses/openapi.json" "$3"
      ;;
    client/3)
      prepare "$@"
      cd "$directory/client"
      cp "$here/generated_client.mts" .
      ../node_modules/.bin/openapi-typescript openapi.json --default-non-nullable=false --output api.ts
      ../node_modules/.bin/tsc --strict --target es2024 --module nodenext generated_client.mts
      node "$here/run_client.mjs" "$3" generated_client.mjs
      ;;
    *)
      sed -n '2,9s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
      return 2
      ;;
  esac
}

main "$@"
