#!/usr/bin/env bash
# precompile_clang.sh SOURCE_DIR [LAUNCHER...] COMPILER ARGUMENT...: runs a compiler command for a precompiled header or its object.
#
# Clang writes absolute paths into a precompiled header, so each clone must compile its own. The files that use it are still shared
# between clones, because ccache hashes HEADER.pch.sum instead of the header (ccache(1), pch_external_checksum).
set -euo pipefail
source_dir=$1
shift
[[ " $* " == *" -emit-pch "* ]] || exec "$@"

CCACHE_DISABLE=1 "$@"
while [[ $1 != -o ]]; do
  [[ $1 != -MF ]] || dependencies=$2
  shift
done
sed '1s/^[^:]*://; s/\\$//' "$dependencies" | xargs sha256sum | sed "s|$source_dir/||" | sha256sum >"$2.sum"
