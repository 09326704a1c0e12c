#!/usr/bin/env bash
# stock_host.sh FOLDER BUNDLE.tar.gz runs stock_guest.sh in an emulated Debian 13 with its own kernel, systemd, AppArmor and ufw.
# The guest has no network card and none of Holdfast's build dependencies. Its base system stays in FOLDER for the next run.
set -euo pipefail
here=$(dirname "$(realpath "$0")") bundle=$(realpath "$2")
mkdir -p "$1" && cd "$1"

if [[ ! -d system ]]; then
  rm -rf --one-file-system unfinished
  mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io \
    --include=linux-image-cloud-amd64,systemd-sysv,dbus,apparmor,ufw,procps,ca-certificates,tzdata,busybox-static,runc,umoci,nftables,iproute2 \
    trixie unfinished
  mv unfinished system
fi
install -m 755 "$here/stock_guest.sh" system/root/stock_guest.sh
cp "$bundle" system/root/bundle.tar.gz
echo stock >system/etc/hostname
echo '127.0.0.1 localhost stock' >system/etc/hosts
: >system/etc/resolv.conf
echo '/dev/vda / ext4 defaults 0 0' >system/etc/fstab
printf '%s\n' '[Unit]' 'After=multi-user.target' '[Service]' 'Environment=HOME=/root' 'StandardOutput=file:/dev/ttyS1' \
  'ExecStart=/root/stock_guest.sh' 'ExecStopPost=/bin/systemctl poweroff --force' >system/etc/systemd/system/stock-guest.service
mkdir -p system/etc/systemd/system/multi-user.target.wants
ln -sf ../stock-guest.service system/etc/systemd/system/multi-user.target.wants/
trap 'rm -f disk' EXIT
rm -f disk && mke2fs -q -t ext4 -d system disk 4G

# The guest's clock counts instructions, so a busy machine causes no timeout in it. The guest cuts its own power.
for boot in first second; do
  timeout 1h qemu-system-x86_64 -accel tcg -icount shift=0 -cpu Westmere -m 2G -nodefaults -display none -no-reboot -device virtio-rng-pci \
    -kernel system/vmlinuz -initrd system/initrd.img -append 'root=/dev/vda console=ttyS0 panic=-1 mitigations=off quiet' \
    -drive file=disk,format=raw,if=virtio,cache=unsafe -serial "file:$boot-console.log" -serial stdio </dev/null | tr -d '\r' | tee "$boot.log"
  grep -qx "the $boot boot has passed" "$boot.log" || { echo "failed; the kernel's messages are in $PWD/$boot-console.log" >&2; exit 1; }
done
