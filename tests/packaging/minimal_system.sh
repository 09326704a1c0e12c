#!/usr/bin/env bash
# minimal_system.sh FOLDER PACKAGE.deb... keeps a minimal system of this Debian release in FOLDER, for boot.sh.
# The packages' dependencies are only downloaded, so a test shows what the packages install by themselves.
set -euo pipefail
root=$1
shift
inside() { chroot "$root" env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"; }

if [[ ! -e $root/usr/sbin/policy-rc.d ]]; then
  rm -rf --one-file-system "$root"
  debootstrap --variant=minbase --include=systemd-sysv,dbus "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$root"
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
fi
cp /etc/resolv.conf /etc/hosts "$root/etc/"
inside apt-get update -qq
inside apt-get install -qq --no-install-recommends runc umoci nftables iproute2 curl postgresql
# Holdfast offers to install these, and the machines have no network.
inside apt-get install -qq --no-install-recommends --download-only nginx skopeo tini certbot rclone
inside systemctl --quiet disable postgresql apt-daily.timer apt-daily-upgrade.timer
for package in "$@"; do
  inside apt-get satisfy -qq --no-install-recommends --download-only "$(dpkg-deb --field "$package" Depends)"
done
