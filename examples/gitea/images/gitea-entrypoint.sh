#!/bin/bash
# Writes app.ini from variables named GITEA__section__KEY, the form that Gitea's own image reads, and runs the command.
set -eu
mkdir -p "$GITEA_WORK_DIR/custom/conf"
for name in "${!GITEA__@}"; do
  setting=${name#GITEA__}
  section=${setting%%__*}
  printf '[%s]\n%s = %s\n' "${section//_0X2E_/.}" "${setting#*__}" "${!name}"
done >"$GITEA_WORK_DIR/custom/conf/app.ini"
exec "$@"
