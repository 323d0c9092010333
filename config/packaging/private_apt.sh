# For scripts that download Debian packages with lists of their own. That needs no root, and leaves the machine's sources,
# lists and cache as they are. apt verifies each download against the signed lists.
# shellcheck shell=bash
set -euo pipefail

# use_private_apt DIRECTORY [ARCH]: sets the array `private_apt` to the options with which apt keeps its files in DIRECTORY.
use_private_apt() {
  local arch=${2:-$(dpkg --print-architecture)}
  mkdir -p "$1/lists/partial" "$1/cache/archives/partial"
  # The machine's hooks maintain its own lists, and most need root.
  cat >"$1/apt.conf" <<CONF
#clear APT::Architectures;
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
APT { Architecture "$arch"; Architectures { "$arch"; }; Sandbox::User "$(id -un)"; };
Acquire { Retries "3"; Languages "none"; };
Dir { State::Lists "$1/lists"; Cache "$1/cache"; };
CONF
  private_apt=(-c "$1/apt.conf")
}

# use_only_source DIRECTORY ENTRY: replaces the machine's sources by this one, in either of apt's forms, and fetches its lists.
use_only_source() {
  local list=$1/source.sources
  [[ $2 != deb* ]] || list=$1/source.list
  printf '%s\n' "$2" >"$list"
  private_apt+=(-o "Dir::Etc::SourceList=$list" -o Dir::Etc::SourceParts=/dev/null)
  apt-get -qq "${private_apt[@]}" update --error-on=any
}

# suite_entry SUITE URI: prints the machine's entry for that suite of the archive, with only the component `main`.
suite_entry() {
  backports_entry "$@" | sed -E 's/-backports( main)?$/\1/'
}

# backports_entry CODENAME URI: likewise for the backports of that release, whether or not the machine has them.
backports_entry() {
  "$(dirname -- "${BASH_SOURCE[0]}")/backports_source.sh" "$1" "$2" /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}
}
