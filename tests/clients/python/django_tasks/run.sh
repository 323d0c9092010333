#!/usr/bin/env bash
# run.sh OVERWATCH: runs the tests of the django.tasks backend, with `python3` if it has Django 6. Otherwise it installs
# Python and Django from conda-forge below .build, once. It exits with 77 if micromamba is missing too.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly prefix=$here/../../../../.build/django-6.0

has_django_tasks() {
  "$1" -c 'import django.tasks' 2>/dev/null
}

python=python3
if ! has_django_tasks "$python"; then
  python=$prefix/bin/python
  if ! has_django_tasks "$python"; then
    if ! command -v micromamba >/dev/null; then
      echo "SKIPPED: install micromamba, or Django 6 for python3"
      exit 77
    fi
    rm -rf -- "$prefix"
    micromamba create --yes --quiet --prefix "$(realpath -m -- "$prefix")" --override-channels --channel conda-forge \
      python=3.12 django=6.0
  fi
fi
exec "$python" -B "$here/../run.py" "$1" django_tasks
