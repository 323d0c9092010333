#!/usr/bin/env bash
# python.sh ARGUMENT...: the latest Python, for the tests of this folder. It installs that from conda-forge below .build,
# once, with NumPy and version 2 of Sentry's SDK.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly prefix=$here/../../../../.build/python-latest

# shellcheck source=tests/support/conda.sh
source "$here/../../../support/conda.sh"

mkdir -p -- "$(dirname -- "$prefix")"
{
  flock 9 # several tests share the environment
  conda_environment "$prefix" python=3.15 numpy=2 sentry-sdk=2
} 9>"$prefix.lock"
exec "$prefix/bin/python" "$@"
