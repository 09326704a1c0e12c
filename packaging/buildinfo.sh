#!/usr/bin/env bash
# buildinfo.sh BUILD: writes a deb-buildinfo(5) file beside the packages in the folder BUILD. It records their hashes, the hash of the
# program, and the versions of the tools and libraries that built them.
set -euo pipefail
source=$(cd "$(dirname "$0")/.." && pwd)
build=$(cd "$1" && pwd)
changelog=$build/packaging/changelog
suffix=$(dpkg-parsechangelog -l "$changelog" -S Version)_$(dpkg --print-architecture)
# shellcheck source=/dev/null
release=$(. /etc/os-release && echo "$ID-$VERSION_ID")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

# The lists also name tools for tests, which have no effect on the packages. dpkg-genbuildinfo adds the dependencies of these.
libraries=$(cat "$source/packaging/debian-packages.txt" "$source/packaging/$release-packages.txt" 2>/dev/null | grep -E '^lib|^[a-z].*-dev$' || true)
cat > "$work/control" <<END
Source: holdfast
Build-Depends: libc6-dev, lld, binutils, ninja-build, ccache, pkg-config, ${libraries//$'\n'/, }

Package: holdfast
Architecture: any
END
for package in "$build"/holdfast{,-rados}_"$suffix".deb; do
  [[ ! -e $package ]] || echo "${package##*/} net optional"
done > "$work/files"

program=$(dpkg-deb --fsys-tarfile "$build/holdfast_$suffix.deb" | tar -xO ./usr/bin/holdfast | sha256sum | cut -d ' ' -f 1)
in_log=$(basenc --base16 -d <<< "${program^^}" | basenc --base64url | tr -d =)
{
  dpkg-genbuildinfo --build=any -c"$work/control" -l"$changelog" -f"$work/files" -u"$build" -O
  echo "Holdfast-Compiler: $(g++ --version | sed -n 1p)"
  echo "Holdfast-CMake: $(cmake --version | sed -n 1p)"
  echo "Holdfast-Program-Sha256: $program"
  echo "Holdfast-Program-Base64url: $in_log"
  # A source archive has no commit, and may lie inside an unrelated repository.
  if [[ -e $source/.git ]] && commit=$(git -C "$source" rev-parse HEAD); then
    echo "Holdfast-Commit: $commit$([[ -z $(git -C "$source" status --porcelain) ]] || echo ' (with uncommitted changes)')"
  fi
} > "$work/buildinfo"
cp "$work/buildinfo" "$build/holdfast_$suffix.buildinfo"

ls "$1"/holdfast*_"$suffix".{deb,buildinfo}
echo "SHA-256 of /usr/bin/holdfast: $program"
echo "The same in a server.started entry: \"binary\":\"$in_log\""
