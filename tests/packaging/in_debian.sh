#!/usr/bin/env bash
# in_debian.sh SUITE FOLDER COMMANDS runs shell commands in a copy of the checkout, on a minimal Debian with only git, make and this
# machine's GCC, CMake and Node.js added.
# The system stays in FOLDER, so a second run installs nothing and compiles what changed. CACHED=1 shares this machine's compiler cache.
# It needs root, debootstrap, about 12 GB, and Debian's packages.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
suite=$1 commands=$3
mkdir -p "$2" && root=$(cd "$2" && pwd)

if [[ -z ${HOLDFAST_OWN_MOUNTS:-} ]]; then
  # What is mounted below goes with this process, however it ends.
  HOLDFAST_OWN_MOUNTS=1 exec unshare --mount --pid --fork --kill-child "$0" "$suite" "$root" "$commands"
fi

if [[ ! -e $root/installed ]]; then
  debootstrap --variant=minbase "$suite" "$root/system"
  # Debian's installer and images have this source too. On Debian 12, only it has clang-22.
  echo "deb http://deb.debian.org/debian-security $suite-security main" >> "$root/system/etc/apt/sources.list"
  # No service that a package brings starts beside those of this machine.
  printf '#!/bin/sh\nexit 101\n' > "$root/system/usr/sbin/policy-rc.d"
  chmod +x "$root/system/usr/sbin/policy-rc.d"
  touch "$root/installed"
fi
cp /etc/resolv.conf /etc/hosts "$root/system/etc/"
# Where registries are reached through a proxy, its authority is known here.
mkdir -p "$root/system/etc/ssl/certs"
cp /etc/ssl/certs/ca-certificates.crt "$root/system/etc/ssl/certs/"
# Installing ca-certificates writes that file anew, so npm gets a copy of its own.
cp /etc/ssl/certs/ca-certificates.crt "$root/system/etc/ssl/machine.crt"

mount --bind "$root/system" "$root/system"
mkdir -p "$root/system/holdfast" "$root/system/shared" "$root/system/machine"
(cd "$source" && git ls-files -z --cached --others --exclude-standard | xargs -0 ls -d 2>/dev/null | tar -c -T -) |
  tar -x -C "$root/system/holdfast" --keep-newer-files 2>/dev/null || true
# A file that was renamed since the last run would be compiled under both names.
if [[ -d $root/system/holdfast/.git ]]; then
  git -C "$root/system/holdfast" ls-files -z | while IFS= read -r -d '' file; do
    [[ -e $source/$file ]] || rm -f "$root/system/holdfast/$file"
  done
fi
mount -t proc proc "$root/system/proc"
mount --rbind /dev "$root/system/dev"
mount --rbind /sys "$root/system/sys"
[[ ! -d $source/../shared ]] || mount --bind -o ro "$source/../shared" "$root/system/shared"
if [[ -n ${CACHED:-} ]]; then
  mkdir -p "$root/system/root/.cache/ccache"
  mount --bind "$(ccache --get-config cache_dir)" "$root/system/root/.cache/ccache"
fi

folder_of() { dirname "$(realpath "$1")"; }
for folder in "$(folder_of "$(g++ -print-libgcc-file-name)")/../../../.." "$(folder_of "$(command -v cmake)")/.." "$(folder_of "$(command -v npm)")/.."; do
  folder=$(realpath "$folder")
  [[ $folder != /usr ]] || { echo 'This test needs a GCC and a CMake that are installed outside /usr/bin.' >&2; exit 1; }
  mount --mkdir --bind -o ro "$folder" "$root/system$folder"
done
for tool in cc gcc c++ g++ cmake ctest cpack node npm npx; do
  [[ $root/system/usr/local/bin/$tool -ef $(command -v "$tool") ]] || cp -a --remove-destination "$(command -v "$tool")" "$root/system/usr/local/bin/"
done
folder_of "$(g++ -print-file-name=libstdc++.so)" > "$root/system/etc/ld.so.conf.d/00-gcc.conf"
ldconfig -r "$root/system"

# Not by chroot: who has another root than their mounts gets no user namespaces, which sealed modules need.
cd "$root/system"
pivot_root . machine
/usr/bin/umount -l /machine
/usr/bin/env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 \
  NODE_EXTRA_CA_CERTS=/etc/ssl/machine.crt \
  ${JOBS:+JOBS=$JOBS} ${CI:+CI=$CI} bash -euc '
  command -v git >/dev/null || { apt-get update -q; apt-get install -y -q --no-install-recommends git make; }
  cd /holdfast
  [[ -d .git ]] || git init -q  # clients are installed from a repository, too
  git add -A && git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m test
  '"$commands"
