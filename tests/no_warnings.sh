#!/usr/bin/env bash
# no_warnings.sh LOG COMMAND... runs the command, copies its output to LOG, and fails if a compiler printed a warning.
# With -Werror, this build and an ordinary one would share no cached object. The cache repeats an object's warnings.
set -euo pipefail
log=$1
shift
mkdir -p "$(dirname "$log")"
LANGUAGE=en "$@" 2>&1 | tee "$log"
if grep -aE '^(\S+:[0-9]+(:[0-9]+)?|cc1plus): warning: .* \[-W\S+\]$' "$log"; then
  echo 'The compiler warnings above fail this check.' >&2
  exit 1
fi
