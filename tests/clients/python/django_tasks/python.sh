#!/usr/bin/env bash
# python.sh ARGUMENT...: the interpreter for the tests of this folder. That is `python3` if it has Django 6. Otherwise it
# installs Python and Django from conda-forge below .build, once. It exits with 77 if micromamba is missing too.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly prefix=$here/../../../../.build/django-6.0

# shellcheck source=tests/support/conda.sh
source "$here/../../../support/conda.sh"

python=python3
if ! "$python" -c 'import django.tasks' 2>/dev/null; then
  conda_environment "$prefix" python=3.12 django=6.0
  python=$prefix/bin/python
fi
exec "$python" "$@"
