# For test scripts that need Python packages which Debian 12 lacks. They are skipped without micromamba: exit code 77.
# shellcheck shell=bash
set -euo pipefail

# conda_environment FOLDER PACKAGE...: installs these packages from conda-forge in FOLDER, unless it has them already
conda_environment() {
  local folder
  folder=$(realpath -m -- "$1")
  shift
  [[ ! -f $folder/installed || $(<"$folder/installed") != "$*" ]] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "SKIPPED: install micromamba, which provides $*"
    exit 77
  fi
  rm -rf -- "$folder"
  micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "$@"
  echo "$*" >"$folder/installed"
}
