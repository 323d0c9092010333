# For test scripts that need Node.js and packages from npm, which are skipped where one is missing: exit code 77.
# shellcheck shell=bash
set -euo pipefail

skip() {
  printf 'SKIPPED: %s\n' "$*"
  exit 77
}

# need_node: the major version that the project requires, or a newer one
need_node() {
  local version required=26
  command -v node >/dev/null || skip "node is not installed"
  command -v npm >/dev/null || skip "npm is not installed"
  version=$(node --print process.versions.node)
  ((${version%%.*} >= required)) || skip "node $version is older than $required"
}

# need_packages DIRECTORY TEST: the test that puts them there
need_packages() {
  [[ -f $1/installed ]] || skip "the packages of npm are not installed; the test $2 says why"
}

# install_packages SOURCE DIRECTORY: what SOURCE/package-lock.json names
install_packages() {
  mkdir -p "$2"
  if cmp --silent "$1/package-lock.json" "$2/installed"; then
    return
  fi
  rm -f "$2/installed"
  cp "$1/package.json" "$1/package-lock.json" "$2"
  cd "$2" || return
  if ! npm ci --prefer-offline --no-audit --no-fund --ignore-scripts --fetch-retries=1 \
    --fetch-retry-mintimeout=2000 --fetch-timeout=30000; then
    npm ping --fetch-retries=0 --fetch-timeout=30000 || skip "the npm registry does not answer"
    return 1
  fi
  cp package-lock.json installed
}
