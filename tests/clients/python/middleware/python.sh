#!/usr/bin/env bash
# python.sh ARGUMENT...: the interpreter for the tests of this folder. It installs the packages of the manual's examples of
# middleware and the type checkers from conda-forge below .build, once.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly prefix=$here/../../../../.build/python-middleware

# shellcheck source=tests/support/conda.sh
source "$here/../../../support/conda.sh"

conda_environment "$prefix" python=3.12 sqlalchemy=2.0 greenlet aiosqlite opentelemetry-sdk=1.44 mypy=1.20 pyright=1.1.408
exec "$prefix/bin/python" "$@"
