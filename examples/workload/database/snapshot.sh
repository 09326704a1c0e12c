#!/bin/sh
# The commands of a release's `volumes`: snapshot.sh save|accepts|restore
set -eu
for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
PGPASSWORD=$(cat /run/secrets/database-password)
export PGPASSWORD PGHOST=127.0.0.1 PGDATABASE=postgres
case $1 in
  # A dump has no roles, so mirror.sql creates the mirror's role, privileges and publication again.
  save) exec pg_dump --no-privileges --no-publications ;;
  accepts) exec pg_isready --quiet ;;
  restore)
    psql --quiet --set ON_ERROR_STOP=1 --single-transaction --file - >/dev/null
    [ ! -f /run/secrets/mirror.pgpass ] || psql --quiet --set ON_ERROR_STOP=1 --file /srv/database/mirror.sql
    ;;
  *) exit 2 ;;
esac
