#!/bin/sh
# Creates the database from the stock image's variables on the first start, and runs the command.
set -eu
if [ ! -d "$PGDATA" ]; then
  # An interrupted start must not leave a half-created database under the final name.
  new=$PGDATA.new
  rm -rf "$new"
  printf '%s\n' "$POSTGRES_PASSWORD" |
    initdb --pgdata "$new" --username "$POSTGRES_USER" --pwfile /dev/stdin --auth-local trust --auth-host scram-sha-256 --encoding UTF8 --locale C
  echo 'host all all all scram-sha-256' >>"$new/pg_hba.conf"
  printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/tmp'" 'jit = off' >>"$new/postgresql.conf"
  echo "CREATE DATABASE \"$POSTGRES_DB\"" | postgres --single -D "$new" -c exit_on_error=on postgres >/dev/null
  mv "$new" "$PGDATA"
fi
exec "$@"
