#!/bin/bash
# `unshare --mount boot.sh FOLDER SYSTEM TARGET OPTION...` boots the files in SYSTEM under their own systemd. The options are systemd-nspawn's.
# Changes go to a layer in memory at FOLDER, which outlasts `systemctl reboot`. It is a machine for tests, not a security boundary.
set -eu
folder=$1 system=$2 target=$3 name=holdfast-test-$$
mount -t tmpfs -o size=16G tmpfs "$folder"
cd "$folder"
mkdir upper work root workloads
mount -t overlay overlay -o "lowerdir=$system,upperdir=upper,workdir=work" root
rm -f root/usr/sbin/policy-rc.d  # It keeps packages from starting their services.

options=(--quiet --directory=root --machine="$name" --register=no "${@:4}" --console=read-only --resolv-conf=off --link-journal=no
  --capability=CAP_IPC_LOCK --system-call-filter='@keyring landlock_create_ruleset landlock_add_rule landlock_restrict_self')
options+=(--bind="$folder/workloads:/var/lib/holdfast-workloads")  # An overlay allows no ID-mapped mounts, which containers use.
groups=()
# If no systemd provides a scope, the machine gets control groups below ours. Its systemd must not manage those of other programs.
if [[ ! -d /run/systemd/system ]]; then
  options+=(--keep-unit)
  while IFS=: read -r _ controller path; do
    hierarchy=/sys/fs/cgroup/${controller#name=}
    [[ -e $hierarchy/cgroup.procs ]] || hierarchy+=unified
    [[ -d $hierarchy ]] || continue
    groups+=("$hierarchy$path/$name")
    mkdir "${groups[-1]}"
    trap 'find "${groups[@]}" -depth -type d -delete' EXIT
    [[ $controller != cpuset ]] || cp "$hierarchy$path"/cpuset.{cpus,mems} "${groups[-1]}"
  done </proc/self/cgroup
fi

# runc writes to the control groups, and a gateway to the settings of its own network namespace.
# In a user namespace, runc can mount /proc and /sys only if each has a mount that nothing covers.
init='findmnt -nlt cgroup -o TARGET | xargs -rn1 mount -o remount,bind,rw
  mount --mkdir -t proc proc /run/uncovered/proc
  mount --bind /run/uncovered/proc/sys/net /proc/sys/net
  mount --mkdir -t sysfs -o ro sysfs /run/uncovered/sys
  exec /lib/systemd/systemd --unit=$0'
boot() (
  for group in "${groups[@]}"; do echo "$BASHPID" >"$group/cgroup.procs"; done
  exec systemd-nspawn "${options[@]}" /bin/sh -c "$init" "$target" </dev/null
)
# With --keep-unit, systemd-nspawn leaves a reboot to its caller, and exits with 133.
until boot; do (($? == 133)) || exit 1; done
