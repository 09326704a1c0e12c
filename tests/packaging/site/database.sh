#!/bin/sh
set -eu
export PGDATA=/var/lib/site/data
if [ ! -d $PGDATA ]; then
  initdb --username postgres --auth trust --encoding UTF8 --locale C
  pg_ctl start -o '-c listen_addresses= -c unix_socket_directories=/var/lib/site'
  psql --host /var/lib/site -c 'CREATE DATABASE shop' -c '\connect shop' -c 'CREATE TABLE users (id serial PRIMARY KEY, name text)'
  pg_ctl stop
fi
exec postgres -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c jit=off -c wal_level=logical -c max_slot_wal_keep_size=1GB
