#!/usr/bin/env bash
# stages.sh [--resume FOLDER] STAGE... runs `make STAGE` for each stage, stops at the first failure, and prints how long each took.
# With --resume, FOLDER records the stages that passed. The next run skips them, and a complete run removes the folder.
set -euo pipefail
passed='' summary=''
if [[ $1 == --resume ]]; then
  passed=$2
  shift 2
  mkdir -p "$passed"
fi
trap 'printf "\n%s" "$summary"' EXIT

for stage in "$@"; do
  marker=$passed/${stage// /_}
  if [[ -n $passed && -e $marker ]]; then
    summary+="$(<"$marker"), in an earlier run"$'\n'
    continue
  fi
  read -ra arguments <<<"$stage"
  started=$SECONDS status=0
  "${MAKE:-make}" --no-print-directory "${arguments[@]}" || status=$?
  took=$((SECONDS - started))
  line=$(printf '%4d min %02d s  make %s' $((took / 60)) $((took % 60)) "$stage")
  if ((status)); then
    summary+="$line: FAILED"$'\n'
    [[ -z $passed ]] || summary+="The same command resumes at this stage. To start again, remove $passed."$'\n'
    exit "$status"
  fi
  summary+="$line"$'\n'
  [[ -z $passed ]] || echo "$line, at $(git describe --always --dirty 2>/dev/null || date)" >"$marker"
done
[[ -z $passed ]] || rm -r "$passed"
