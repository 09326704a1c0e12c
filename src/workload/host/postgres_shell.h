// How a shell in PostgreSQL's container reaches the server. Saving, restoring and loading begin with these lines.
#pragma once

namespace holdfast::workload {

/// The stock image first runs a temporary server, which listens only on the Unix socket. The variables that name
/// another server are dropped, because a restore replaces every database. The server's own programs come first,
/// because Debian's wrappers in /usr/bin need Perl.
inline constexpr const char* kPostgresAccepts = R"sh(set -eu
for folder in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin; do PATH=$PATH:$folder; done
if server=$(command -v postgres); then PATH=${server%/*}:$PATH; fi
unset PGHOST PGHOSTADDR PGSERVICE PGCLIENTENCODING
[ -z "${POSTGRES_USER_FILE-}" ] || POSTGRES_USER=$(cat "$POSTGRES_USER_FILE")
export PGUSER="${POSTGRES_USER:-${PGUSER:-postgres}}" PGDATABASE=postgres
answer=$(pg_isready -h 127.0.0.1) || { echo "$answer" >&2; exit 1; }
)sh";

/// The socket comes first, because the stock image trusts it also after the password has changed.
inline constexpr const char* kPostgresConnect = R"sh(
[ -z "${POSTGRES_PASSWORD_FILE-}" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
export PGPASSWORD="${POSTGRES_PASSWORD:-${PGPASSWORD-}}"
export PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0 -c synchronous_commit=off -c role=none'
sql() { psql -XwqAt -v ON_ERROR_STOP=1 "$@"; }
fail() { echo "$*" >&2; exit 1; }
sql -c '' 2>/dev/null || export PGHOST=127.0.0.1
[ "$(sql -c 'SHOW is_superuser')" = on ] ||
  fail "cannot connect as the superuser $PGUSER; set POSTGRES_USER and POSTGRES_PASSWORD_FILE in this container"
header='-- Holdfast: PostgreSQL 1' divider='-- Holdfast: databases'
)sh";

}  // namespace holdfast::workload
