#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

// Signed releases contain the next four scripts, and are recognised by them. Do not edit them.

/// The stock image first runs a temporary server, which listens only on the Unix socket. The variables that name
/// another server are dropped, because a restore replaces every database. The server's own programs come first,
/// because Debian's wrappers in /usr/bin need Perl.
constexpr const char* kPostgresAccepts = R"sh(set -eu
for folder in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin; do PATH=$PATH:$folder; done
if server=$(command -v postgres); then PATH=${server%/*}:$PATH; fi
unset PGHOST PGHOSTADDR PGSERVICE PGCLIENTENCODING
[ -z "${POSTGRES_USER_FILE-}" ] || POSTGRES_USER=$(cat "$POSTGRES_USER_FILE")
export PGUSER="${POSTGRES_USER:-${PGUSER:-postgres}}" PGDATABASE=postgres
answer=$(pg_isready -h 127.0.0.1) || { echo "$answer" >&2; exit 1; }
)sh";

/// The socket comes first, because the stock image trusts it also after the password has changed.
constexpr const char* kPostgresConnect = R"sh(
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

/// pg_dumpall alone would lose the settings of the database `postgres`, and skip a closed database in silence.
/// postgresql.auto.conf is copied as a file, because ALTER SYSTEM would quote a list as one item.
constexpr const char* kPostgresSave = R"sh(
names() { sql -c 'SELECT oid, rolname FROM pg_roles UNION SELECT oid, datname FROM pg_database ORDER BY 1, 2'; }
before=$(names)
echo "$header"
pg_dumpall -w --globals-only
echo "$divider"
databases=$(sql -c "SELECT oid FROM pg_database
  WHERE datname <> 'template0' AND (datallowconn OR NOT datistemplate) AND datconnlimit <> -2 ORDER BY datname")
for oid in $databases; do
  name=$(sql -c "SELECT datname FROM pg_database WHERE oid = $oid")
  PGDATABASE=$name pg_dump -w --create
done
sql -c "SELECT format('BEGIN; CREATE TEMP TABLE holdfast_settings AS SELECT lo_from_bytea(0, decode(%L, ''hex'')) id;
    SELECT lo_export(id, %L) FROM holdfast_settings; ROLLBACK;',
    encode(level::bytea || pg_read_binary_file(file), 'hex'), file)
  FROM concat('postgresql.auto.conf') file, concat((SELECT format(E'wal_level = %s\n', setting) FROM pg_settings
    WHERE name = 'wal_level' AND sourcefile NOT LIKE '%.auto.conf')) level"
[ "$(names)" = "$before" ] || fail 'a role or database was created, renamed or dropped during the dump'
echo "SET holdfast.dump = 'complete';"
)sh";

/// It first drops what the image's init scripts have created. The superuser cannot be dropped, so its CREATE ROLE is
/// left out. The shell reads only the roles, and the databases pass through unchanged.
constexpr const char* kPostgresRestore = R"sh(
IFS= read -r line && [ "$line" = "$header" ] ||
  fail "this snapshot was not saved by 'postgresql'. Release the 'volumes' of its version again, or choose another one"
sql -c 'CREATE DATABASE holdfast_restore TEMPLATE template0'
PGDATABASE=holdfast_restore
printf '%s \\gexec\n' \
  "SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname), format('DROP DATABASE %I (FORCE)', datname)
    FROM pg_database WHERE datname NOT IN ('template0', current_database())" \
  "SELECT format('DROP TABLESPACE %I', spcname) FROM pg_tablespace WHERE oid >= 16384" \
  "SELECT 'DROP OWNED BY ' || names, 'DROP ROLE ' || names FROM (SELECT string_agg(quote_ident(rolname), ', ') AS names
    FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user) roles" | sql
first=$(sql -c "SELECT format('CREATE ROLE %s;', 10::regrole)")
own=$(sql -c "SELECT format('CREATE ROLE %I;', current_user)")
{
  while IFS= read -r line && [ "$line" != "$divider" ]; do
    [ "$line" = "$first" ] || [ "$line" = "$own" ] || printf '%s\n' "$line"
  done
  cat
} | sql -f - -c "DO 'BEGIN IF current_setting(''holdfast.dump'', true) IS NULL THEN
  RAISE ''the dump is incomplete''; END IF; END'" -c 'DROP DATABASE holdfast_restore (FORCE)' -c CHECKPOINT >/dev/null
)sh";

}  // namespace

sealed::VolumeSpec with_postgres_commands(sealed::VolumeSpec volume) {
  const std::string connect = std::string(kPostgresAccepts) + kPostgresConnect;
  volume.method = sealed::VolumeSpec::Method::command;
  volume.restore_when = {"sh", "-c", kPostgresAccepts};
  volume.save = {"sh", "-c", connect + kPostgresSave};
  volume.restore = {"sh", "-c", connect + kPostgresRestore};
  return volume;
}

bool has_postgres_commands(const sealed::VolumeSpec& volume) { return volume == with_postgres_commands(volume); }

std::vector<std::string> postgres_command(const std::string& script, const std::vector<std::string>& arguments) {
  std::vector<std::string> out{"sh", "-c", std::string(kPostgresAccepts) + kPostgresConnect + script, "sh"};
  out.insert(out.end(), arguments.begin(), arguments.end());
  return out;
}

std::string port_in_postgres_command(const std::vector<std::string>& words) {
  std::string out;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] == "-p" || words[i].starts_with("port=") || words[i].starts_with("--port="))
      out = words[i].substr(words[i].find('=') + 1);
  }
  return out;
}

}  // namespace holdfast::workload
