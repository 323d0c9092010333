#!/usr/bin/env bash
# Tests the TypeScript library as a user gets it.
#
#   run.sh pack DIRECTORY          builds the tarball in DIRECTORY, and installs it in a project
#   run.sh test DIRECTORY SUITE    copies that project out of the checkout and runs SUITE against the node $OVERWATCH_BINARY
#   run.sh test DIRECTORY guide    runs docs/guide-typescript.md, which packs and installs it as well
#   run.sh test DIRECTORY git      installs it from a Git URL with pnpm, as docs/install.md shows
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly package=$here/../../../http/clients/typescript

# shellcheck source=tests/support/npm.sh
source "$here/../../support/npm.sh"

pack() {
  install_packages "$package" "$1"
  cd "$1"
  rm -rf src dist project ./*.tgz
  cp -r "$package"/{src,package.json,tsconfig.json,README.md} "$here/../../../LICENSE" .
  npm pack
  prepare_project "$1"
}

enter_temporary_project() {
  project=$(mktemp -d)
  trap 'rm -rf -- "$project"' EXIT
  cd "$project"
}

# Installs the tarball and compiles the typed suites once, outside the checkout. Each suite gets a copy of the result.
prepare_project() {
  enter_temporary_project
  echo '{"private": true}' >package.json
  npm install --prefer-offline --no-audit --no-fund --silent "$1"/*.tgz
  ln -s "$1"/node_modules/{zod,valibot} node_modules/
  cp "$here"/*.m[jt]s .
  compile "$1" ./*.test.mts
  cp -a . "$1/project"
}

compile() {
  "$1/node_modules/.bin/tsc" --strict --skipLibCheck --target es2026 --lib es2026 --module nodenext \
    --typeRoots "$1/node_modules/@types" --types node "${@:2}"
}

# A page has its own home directory, so it gets the caller's npm settings and cache through the environment.
run_guide() {
  npm_config_userconfig=$(npm config get userconfig) npm_config_cache=$(npm config get cache) \
  npm_config_prefer_offline=true npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false \
    exec "$here/../../docs/run_page.py" "$OVERWATCH_BINARY" "$here/../../../docs/guide-typescript.md"
}

install_from_git() {
  enter_temporary_project
  mkdir -p repository/http/clients/typescript app
  cp -r "$package"/{src,package.json,package-lock.json,tsconfig.json} repository/http/clients/typescript
  git -C repository init --quiet
  git -C repository add .
  git -C repository -c user.name=Test -c user.email=test@localhost commit --quiet --message Library
  install_packages "$here/pnpm" "$project/pnpm"
  cd "$project/app"
  echo '{"private": true}' >package.json
  PATH=$project/pnpm/node_modules/.bin:$PATH XDG_DATA_HOME=$project/data XDG_CACHE_HOME=$project/cache \
    URL=file://$project/repository COMMIT=$(git -C ../repository rev-parse HEAD) \
    bash -ec "$(grep -A1 '^    SPEC=' "$here/../../../docs/install.md")"
  cp "$here"/{git.test,support}.mjs .
  node git.test.mjs
}

# add_packages DIRECTORY FOLDER: npm empties node_modules, so the library is copied into it afterwards.
add_packages() {
  install_packages "$here/$2" "$PWD"
  cp -a "$1/project/node_modules/@overwatch" node_modules
}

# examples_of SECTION: the code below that heading of the manual, after what it takes for granted
examples_of() {
  cat "$here/libraries/shop.ts"
  awk -v heading="$1" '/^#+ / { wanted = $0 == heading } /^```/ { inside = /ts$/; next } wanted && inside' "$here/../../../docs/typescript.md"
}

install_libraries() {
  add_packages "$1" libraries
  examples_of "$2" >manual.ts
  cp "$here"/libraries/*.ts .
  compile "$1" manual.ts "${@:3}"
}

install_tools() {
  add_packages "$1" tools
  cp "$here"/tools/*.{cjs,ts} .
  awk '/^```/ { inside = /ts$/; next } inside' "$here/../../../docs/migrating.md" >nest.ts
  compile "$1" --experimentalDecorators --emitDecoratorMetadata nest.ts
}

run_suite() {
  need_packages "$1" clients.typescript.pack
  OVERWATCH_BINARY=$(realpath -- "${OVERWATCH_BINARY:?set it to the path of overwatch}")
  unset OVERWATCH_URL OVERWATCH_KEY OVERWATCH_CA_FILE
  [[ $2 != guide ]] || run_guide
  if [[ $2 == git ]]; then
    install_from_git
    return
  fi
  enter_temporary_project
  cp -a "$1/project/." .
  [[ ! $2 =~ ^(tools|outbox|middleware)$ ]] || compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || skip "postgresql is not installed"
  case $2 in
    tools) install_tools "$1" ;;
    outbox) install_libraries "$1" '## The outbox' ;;
    middleware) install_libraries "$1" '### Middleware' context.ts ;;
  esac
  cp "$here"/*.mjs "$here"/../{duration_cases,step_cases,outbox_scenarios,stored_tasks}.json "$here"/../../../docs/{typescript,migrating,entities}.md .
  cp "$here/../../../examples/typescript_service/src/tasks.ts" service.txt
  if [[ -f $here/../scenario/$2.test.mjs ]]; then
    NGINX_BINARY=$(PATH=$PATH:/usr/sbin command -v nginx) || skip "nginx is not installed"
    export NGINX_BINARY PYTHONPATH=$package/../python
    cp "$here"/../scenario/*.{mjs,py} .
  fi
  if [[ -f $2.test.mts ]] && ! cmp --silent {"$here"/,}"$2.test.mts"; then
    cp "$here/$2.test.mts" .
    compile "$1" "$2.test.mts"
  fi
  node "$2.test.mjs"
}

need_node
case ${1:-}:$# in
  pack:2) pack "$(realpath -m -- "$2")" ;;
  test:3) run_suite "$(realpath -m -- "$2")" "$3" ;;
  *)
    sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2
    ;;
esac
