#!/usr/bin/env bash
# sanitized.sh COMMAND... runs a test of the sanitized program, and fails if any process wrote a sanitizer report.
# A test alone could miss one, because it may expect a process to fail, or never look at how a server exits.
set -euo pipefail
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
chmod 1777 "$reports" # Some tests run the program as another user.
# The leak checker needs ptrace, which the program disables to protect its keys.
export ASAN_OPTIONS=log_path=$reports/report:detect_leaks=0 UBSAN_OPTIONS=log_path=$reports/report:print_stacktrace=1
status=0
"$@" || status=$?
if [[ -n $(ls "$reports") ]]; then
  cat "$reports"/*
  exit 1
fi
exit "$status"
