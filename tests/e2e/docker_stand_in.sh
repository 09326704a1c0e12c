#!/bin/bash
# Stands in for `docker` with an engine. Install it on PATH under that name.
#
# Each folder .containers/SERVICE in the current folder is a container of the project. Its `root` has the container's files, its `env` the
# variables of `exec`, whose commands run on this machine, and a file `stopped` says that it does not run. With a file `orphan`,
# the project no longer has its service. The real Compose does the rest.
set -eu
shopt -s nullglob
[ "$1" = compose ] || exit 1
shift
given=("$@")
while [ "$1" = -f ]; do shift 2; done
case $1 in
"--profile=*") for each in .containers/*; do [ -e "$each/orphan" ] || basename "$each"; done ;;
ps)
    for each in .containers/*; do
        if [ "$*" = "ps --services --all" ] || [ ! -e "$each/stopped" ]; then basename "$each"; fi
    done ;;
stop) for each in "${@:2}"; do touch ".containers/$each/stopped"; done ;;
start) for each in "${@:2}"; do rm -f ".containers/$each/stopped"; done ;;
cp) tar -c -C ".containers/${2%%:*}/root$(dirname "${2#*:}")" "$(basename "${2#*:}")" ;;
exec)
    [ "$2" = -T ]
    if [ ! -d ".containers/$3" ] || [ -e ".containers/$3/stopped" ]; then echo "service \"$3\" is not running" >&2; exit 1; fi
    variables=()
    if [ -e ".containers/$3/env" ]; then mapfile -t variables <".containers/$3/env"; fi
    exec env "${variables[@]}" "${@:4}" ;;
*) exec docker-compose "${given[@]}" ;;
esac
