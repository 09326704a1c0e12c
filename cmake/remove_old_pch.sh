#!/bin/sh
# Runs a compiler command, after removing the precompiled header that it is about to write.
# CMake's command includes the header that it compiles. If the old output exists, ccache 4.7 hashes that instead of the
# headers, so it could return a stale result, and another clone would find nothing in the cache.
for argument; do
  case $argument in *.gch) rm -f "$argument" ;; esac
done
exec "$@"
