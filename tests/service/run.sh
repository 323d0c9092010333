#!/usr/bin/env bash
# run.sh PROGRAM [OLDER_PROGRAM]: the node as a service of systemd, in a Debian of its own that QEMU boots. With OLDER_PROGRAM
# the service begins with that one and is upgraded. Needs root, Debian 12 on x86-64, and: apt-get install qemu-system-x86
# debootstrap busybox-static e2fsprogs xz-utils. What is downloaded stays in .build/service.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
program=$(realpath "${1:?which program?}")
older=$(realpath "${2:-$program}")
tree=$(cd -- "$here/../.." && pwd)
place=${SERVICE_TEST_DIRECTORY:-$tree/.build/service}
mkdir -p "$place"
cd "$place"

for tool in qemu-system-x86_64 debootstrap busybox mke2fs xz; do
  if ! command -v "$tool" > /dev/null; then
    echo "run.sh: $tool is missing: apt-get install qemu-system-x86 debootstrap busybox-static e2fsprogs xz-utils" >&2
    exit 1
  fi
done
if [ "$(id -u)" != 0 ]; then
  echo "run.sh: only root can make the files of another system" >&2
  exit 1
fi

if ! compgen -G "kernel/boot/vmlinuz-*" > /dev/null; then
  package=$(apt-cache depends linux-image-amd64 | awk '/Depends: linux-image/ {print $2; exit}')
  apt-get download "$package"
  dpkg-deb -x "$package"_*.deb kernel
  rm "$package"_*.deb
fi
if [ ! -s vmlinux ]; then
  # Unpacked here, where it is faster than in an emulated processor.
  packed=$(compgen -G "kernel/boot/vmlinuz-*")
  start=$(LC_ALL=C grep -m 1 -obUaP '\xFD7zXZ\x00' "$packed" | LC_ALL=C awk -F: 'NR == 1 {print $1}')
  xz -dc --single-stream < <(tail -c "+$((start + 1))" "$packed") > vmlinux
fi
packages=systemd-sysv,dbus,curl,openssl,nginx-light,polkitd,libpam-systemd
if ! grep -qsx "$packages" base/complete; then
  # From where this machine has its packages, too. The words in it are apt's own.
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep -v security | head -n 1)
  rm -rf base
  debootstrap --variant=minbase --include="$packages" bookworm base "$mirror"
  echo "$packages" > base/complete
fi

# A system with the node in it, as configuration.md says.
rm -rf root
cp -a base root
install -D "$older" root/usr/bin/overwatch
install -D "$program" root/opt/overwatch-new
for one in "$older" "$program"; do
  { ldd "$one" 2> /dev/null || true; } | sed -n 's|^[^/]*\(/[^ ]*\) (.*|\1|p'
done | sort -u | while read -r library; do
  [ -e "root$library" ] || install -D "$library" "root$library"
done
chroot root ldconfig
install -D -m 644 "$tree/config/overwatch.service" root/etc/systemd/system/overwatch.service
install -D -m 644 "$tree/config/overwatch.sysusers" root/usr/lib/sysusers.d/overwatch.conf
install -D -m 644 "$tree/config/overwatch.rules" root/usr/share/polkit-1/rules.d/overwatch.rules
install -D -m 644 /dev/null root/etc/overwatch/overwatch.conf
install -D "$here/checks.sh" root/opt/checks.sh
[ "$older" = "$program" ] || touch root/opt/upgrades
cat > root/etc/systemd/system/checks.service << 'END'
[Unit]
Description=Checks of the node
After=multi-user.target
[Service]
Type=simple
ExecStart=/bin/sh -c '/opt/checks.sh > /dev/console 2>&1; systemctl poweroff --force'
[Install]
WantedBy=default.target
END
mkdir -p root/etc/systemd/system/default.target.wants
ln -sf ../checks.service root/etc/systemd/system/default.target.wants/checks.service
rm -f disk
mke2fs -q -t ext4 -d root disk 3G
rm -f second-disk
mke2fs -q -t ext4 second-disk 16M
rm -rf root

# The kernel finds its disk with these; their order is found by trying.
rm -rf initial
mkdir -p initial/{bin,dev,proc,disk,modules}
cp "$(command -v busybox)" initial/bin/busybox
for module in virtio virtio_ring virtio_pci_modern_dev virtio_pci_legacy_dev virtio_pci virtio_blk crc16 crc32c_generic crc32c-intel libcrc32c mbcache jbd2 ext4; do
  find kernel/ -name "$module.ko*" -exec cp {} initial/modules/ \;
done
find initial/modules -name '*.xz' -exec xz -d {} \;
cat > initial/init << 'END'
#!/bin/busybox sh
/bin/busybox mount -t devtmpfs dev /dev
for round in 1 2 3 4 5; do
  for module in /modules/*; do /bin/busybox insmod "$module" 2> /dev/null; done
done
/bin/busybox mount -t ext4 /dev/vda /disk && exec /bin/busybox switch_root /disk /sbin/init
/bin/busybox reboot -f
END
chmod +x initial/init
(cd initial && find . | busybox cpio -o -H newc 2> /dev/null) > initramfs

: > log
for boot in 1 2 3; do
  echo "== boot $boot"
  # Time passes with the instructions that are carried out, so a busy machine makes nothing late.
  timeout "${SERVICE_TEST_SECONDS:-3600}" qemu-system-x86_64 -M pc -cpu max -icount shift=3,sleep=off -m 1500 -nodefaults \
    -no-user-config -nographic -serial stdio -no-reboot -kernel vmlinux -initrd initramfs \
    -drive id=disk,file=disk,format=raw,if=none -device virtio-blk-pci,drive=disk \
    -drive id=second,file=second-disk,format=raw,if=none -device virtio-blk-pci,drive=second \
    -append "console=ttyS0 quiet panic=-1 tsc=reliable mitigations=off systemd.show_status=no systemd.getty_auto=no" \
    < /dev/null | tee -a log
  ! grep -q '^the checks ended' log || break
done
grep -q '^the checks ended well' log
