# Minimal Debian systems for run.sh, which sets `here`, `tree` and `work`.
# shellcheck shell=bash disable=SC2154
set -euo pipefail

declare -rA codenames=([12]=bookworm [13]=trixie)

# mirror_of LABEL: prints this machine's mirror of that archive.
mirror_of() {
  # shellcheck disable=SC2016 # the variable is apt's
  apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' "Label: $1" | sed -n 1p | grep . ||
    fail "apt knows no mirror of $1: run apt-get update"
}

# make_base RELEASE: $work/base-RELEASE, from this machine's mirror. Nothing runs in it; the systems are copies.
make_base() {
  local base=$work/base-$1 mirror security
  [[ ! -d $base ]] || return 0
  mirror=$(mirror_of Debian)
  security=$(mirror_of Debian-Security) # it has Clang 22
  rm -rf --one-file-system -- "$base.new"
  debootstrap --variant=minbase "${codenames[$1]}" "$base.new" "$mirror" >"$base.log" 2>&1 ||
    fail "debootstrap failed; see $base.log"
  printf 'deb %s %s-security main\n' "$security" "${codenames[$1]}" >>"$base.new/etc/apt/sources.list"
  mv -- "$base.new" "$base"
}

# fresh_system RELEASE NAME: replaces $work/NAME with a minimal system that has the account `user`, and sets `system`.
fresh_system() {
  make_base "$1"
  system=$work/$2
  rm -rf --one-file-system -- "$system"
  cp -a -- "$work/base-$1" "$system"
  cp -- /etc/resolv.conf "$system/etc/resolv.conf"
  # The CAs of this machine's network, for npm and pip. They take effect when ca-certificates is installed.
  [[ ! -d /usr/local/share/ca-certificates ]] || cp -rL -- /usr/local/share/ca-certificates "$system/usr/local/share/"
  printf '127.0.0.1 localhost %s\n::1 localhost\n' "$HOSTNAME" >"$system/etc/hosts"
  echo force-unsafe-io >"$system/etc/dpkg/dpkg.cfg.d/portability"
  inside root useradd --create-home --uid 1000 user
}

# inside ACCOUNT COMMAND...: runs it in `system`. The processes that it leaves behind end with it.
inside() {
  # shellcheck disable=SC2016 # the shell stays as process 1, which reaps orphans
  unshare --pid --fork --kill-child "$here/enter.sh" "$system" "$1" bash -c '"$@"; exit' inside "${@:2}" </dev/null
}

apt_install() {
  inside root apt-get -qq update
  inside root env DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends "$@" >"$system.apt.log" 2>&1 ||
    fail "could not install $*; see $system.apt.log"
}

# add_toolchain [arm64]: gives `system` GCC, CMake and Node.js. Systems that only run a package must not have them.
add_toolchain() {
  local toolchain=$work/shared/toolchain
  "$tree/config/install_toolchain.sh" "$toolchain" node "$@"
  ln -sf -- "$toolchain"/bin/* "$system/usr/local/bin/"
}

# check_out ACCOUNT: puts the tree's HEAD into `system`. It keeps its path, because cached compilations depend on it.
check_out() {
  local copy=$system$tree
  mkdir -p -- "$copy"
  chown -R root: "$copy"
  git init --quiet "$copy"
  git -C "$copy" fetch --quiet "$tree" HEAD
  git -C "$copy" checkout --quiet --force --detach FETCH_HEAD
  inside root chown -R "$1:" "$tree"
}

# build_system RELEASE ACCOUNT [arm64]: sets `system` to the one in which ACCOUNT builds, and updates its tree. It is kept
# between runs. Both start with the toolchain, and `user` also with sudo and git.
build_system() {
  system=$work/$1-$2
  if [[ ! -e $system/.complete ]]; then
    fresh_system "$1" "$1-$2"
    if [[ $2 == user ]]; then
      apt_install sudo git
      echo 'user ALL=(ALL) NOPASSWD: ALL' >"$system/etc/sudoers.d/user"
    fi
    touch "$system/.complete"
  fi
  add_toolchain "${@:3}"
  check_out "$2"
}

# in_tree ACCOUNT COMMAND...: like `inside`, at the top of the tree.
in_tree() {
  inside "$1" env --chdir="$tree" "${@:2}"
}

# launcher NAME COMMAND...: writes $work/NAME, a program that runs COMMAND with further arguments in `system` as `user`.
launcher() {
  {
    printf '#!/usr/bin/env bash\nexec'
    printf ' %q' "$here/enter.sh" "$system" user "${@:2}"
    printf ' "$@"\n'
  } >"$work/$1"
  chmod 755 "$work/$1"
}
