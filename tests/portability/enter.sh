#!/usr/bin/env bash
# Runs a command in a system that run.sh made, with an empty environment. The command replaces this process.
#
#   enter.sh ROOT USER COMMAND...
#
# The directories `shared` and `cache` next to ROOT are visible in the system: `shared` at its own path, `cache` as the
# compiler cache. The mounts end with the command.
set -euo pipefail

if [[ ${1:-} != --unshared ]]; then
  exec unshare --mount -- "$0" --unshared "$@"
fi
readonly root=$2 user=$3
shift 3
readonly work=${root%/*}

mount --bind "$root" "$root"
mkdir -p "$root$work/shared" "$root/cache" "$root/.host"
mount --bind "$work/shared" "$root$work/shared"
mount --bind "$work/cache" "$root/cache"
mount --rbind /dev "$root/dev"
mount --rbind /sys "$root/sys"
mount -t proc proc "$root/proc"

home=~root
environment=(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "HOME=$home" LANG=C.UTF-8 CCACHE_DIR=/cache
  CCACHE_TEMPDIR="/tmp/ccache-$user" CCACHE_MAXSIZE=0)
[[ $user == root ]] || environment+=(PATH=/usr/local/bin:/usr/bin:/bin "HOME=/home/$user")
if [[ $work/cache -ef $work/own-cache ]]; then
  environment+=(CCACHE_UMASK=000)
elif [[ $user != root ]]; then # the cache of --cache keeps its permissions
  environment+=(CCACHE_READONLY=true CCACHE_NOSTATS=true)
fi

# Unlike chroot, pivot_root lets the tests create user namespaces.
cd "$root"
pivot_root . .host
hash -r
export PATH=/usr/bin
umount --lazy /.host
exec setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups env -i "${environment[@]}" "$@"
