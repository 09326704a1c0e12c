#!/bin/sh
# Creates the database on the first start, and runs PostgreSQL on the workload's loopback. Arguments go to PostgreSQL.
set -eu
for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
data=/var/lib/postgresql/data
if [ ! -d $data ]; then
  # An interrupted start must not leave a half-created database under the final name.
  rm -rf $data.new
  initdb --pgdata $data.new --username "${POSTGRES_USER:?}" --pwfile "${POSTGRES_PASSWORD_FILE:?}" --auth scram-sha-256 --encoding UTF8 --locale C
  mv $data.new $data
fi
if [ -f /run/secrets/mirror.pgpass ]; then
  set -- "$@" -c wal_level=logical -c max_slot_wal_keep_size=1GB
  # Single-user mode finishes before the mirror can connect. Without the app's tables it changes nothing, and the next start tries again.
  postgres --single -j -D $data "$@" postgres </srv/database/mirror.sql >/dev/null
fi
exec postgres -D $data -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c jit=off "$@"
