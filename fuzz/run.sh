#!/usr/bin/env bash
# Runs one fuzz target for HOLDFAST_FUZZ_SECONDS (10) from its corpus; what it finds new lies in the build folder.
# With 0 seconds, it runs each input of the corpus and 200 mutations of a fixed seed.
#   fuzz/run.sh build/fuzz/fuzz/entry_fuzz entry
set -euo pipefail
target=$1 name=$2
corpus=$(dirname "$0")/corpus/$name
found=$(dirname "$target")/found/$name
mkdir -p "$found"
seeds=()
[ -d "$corpus" ] && seeds=("$corpus")
limit=(-max_total_time="${HOLDFAST_FUZZ_SECONDS:-10}")
# The canary has to find its bug, and stops when it has.
if [[ ${HOLDFAST_FUZZ_SECONDS:-} == 0 ]]; then
  limit=(-seed=1 -runs=$(($(find "$found" "${seeds[@]}" -type f | wc -l) + 200)))
  [[ $name != canary ]] || limit=(-max_total_time=60)
fi
exec "$(dirname "$0")/../tests/in_memory.sh" "$target" "${limit[@]}" -timeout=60 -rss_limit_mb=2048 -print_final_stats=0 \
  -verbosity=0 -artifact_prefix="$found/" "$found" "${seeds[@]}"
