#include "workload/databases/postgres.h"

#include <fmt/format.h>

#include <cstdlib>
#include <sstream>

namespace holdfast::workload {
namespace {

/// On a shared network, another server may have the usual port. A server's postmaster.pid has its process, its start,
/// its port, and a key that depends on its data folder (PostgreSQL's src/include/utils/pidfile.h).
///
/// The stock image first runs a temporary server, which listens only on the Unix socket. The variables that name
/// another server are dropped, because a restore replaces every database. The server's own programs come first,
/// because Debian's wrappers in /usr/bin need Perl. The socket is tried first, because the stock image trusts it also
/// after the password has changed.
constexpr const char* kPostgresConnect = R"sh(port=$1 owner=$2; shift 2
if [ -z "$port" ] && [ -r "${PGDATA-}/postmaster.pid" ]; then
  { read -r pid; read -r key; read -r start; read -r port; read -r key; read -r key; read -r key id; } <"$PGDATA/postmaster.pid"
  owner="$pid $start $port $key"
fi
[ -z "$port" ] || export PGPORT="$port"
set -eu
for folder in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin; do PATH=$PATH:$folder; done
if server=$(command -v postgres); then PATH=${server%/*}:$PATH; fi
unset PGHOST PGHOSTADDR PGSERVICE PGCLIENTENCODING
[ -z "${POSTGRES_USER_FILE-}" ] || POSTGRES_USER=$(cat "$POSTGRES_USER_FILE")
export PGUSER="${POSTGRES_USER:-${PGUSER:-postgres}}" PGDATABASE=postgres
answer=$(pg_isready -h 127.0.0.1) || { echo "$answer" >&2; exit 1; }
[ -z "${POSTGRES_PASSWORD_FILE-}" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
export PGPASSWORD="${POSTGRES_PASSWORD:-${PGPASSWORD-}}"
export PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0 -c synchronous_commit=off -c role=none'
sql() { psql -XwqAt -v ON_ERROR_STOP=1 "$@"; }
fail() { echo "$*" >&2; exit 1; }
sql -c '' 2>/dev/null || export PGHOST=127.0.0.1
[ "$(sql -c 'SHOW is_superuser')" = on ] ||
  fail "cannot connect as the superuser $PGUSER; set POSTGRES_USER and POSTGRES_PASSWORD_FILE in this container"
[ -z "$owner" ] || [ "$owner" = "$(sql -c "SELECT concat_ws(' ', line[1], line[3], line[4], split_part(btrim(line[7]), ' ', 1))
    FROM string_to_array(pg_read_file('postmaster.pid'), chr(10)) line")" ] ||
  fail "the PostgreSQL that answers on port $port is not the one that uses this volume"
header='-- Holdfast: PostgreSQL 1' divider='-- Holdfast: databases'
)sh";

/// pg_dumpall alone would lose the settings of the database `postgres`, and skip a closed database in silence.
/// postgresql.auto.conf is copied as a file, because ALTER SYSTEM would quote a list as one item.
///
/// For each OID among the arguments, a psql keeps a transaction open for pg_dump to share. Its `cat` blocks on the full
/// pipe, and ends with the reader. A value's text must not depend on the server's settings, because a test compares it.
constexpr const char* kPostgresSave = R"sh(
PGOPTIONS="$PGOPTIONS -c bytea_output=hex"
export PGTZ=UTC
names() { sql -c 'SELECT oid, rolname FROM pg_roles UNION SELECT oid, datname FROM pg_database ORDER BY 1, 2'; }
save() {
  before=$(names)
  echo "$header"
  pg_dumpall -w --globals-only
  echo "$divider"
  echo '-- Holdfast: times in UTC, bytes in hex'
  databases=$(sql -c "SELECT oid FROM pg_database
    WHERE datname <> 'template0' AND (datallowconn OR NOT datistemplate) AND datconnlimit <> -2 ORDER BY datname")
  for oid in $databases; do
    name=$(sql -c "SELECT datname FROM pg_database WHERE oid = $oid")
    eval "view=\${view_$oid-}"
    PGDATABASE=$name pg_dump -w --create ${view:+"--snapshot=$view"}
  done
  sql -c "SELECT format('BEGIN; CREATE TEMP TABLE holdfast_settings AS SELECT lo_from_bytea(0, decode(%L, ''hex'')) id;
    SELECT lo_export(id, %L) FROM holdfast_settings; ROLLBACK;',
    encode(level::bytea || pg_read_binary_file(file), 'hex'), file)
  FROM concat('postgresql.auto.conf') file, concat((SELECT string_agg(format(E'%s = %s\n', name, setting), '') FROM pg_settings
    WHERE name IN ('wal_level', 'max_slot_wal_keep_size') AND sourcefile NOT LIKE '%.auto.conf')) level"
  [ "$(names)" = "$before" ] || fail 'a role or database was created, renamed or dropped during the dump'
  echo "SET holdfast.dump = 'complete';"
}
hold() {
  [ $# -gt 0 ] || { save; return; }
  name=$(sql -c "SELECT datname FROM pg_database WHERE oid = $1")
  PGDATABASE=$name sql -c "SELECT FROM pg_settings WHERE name ~ 'transaction.*_timeout' HAVING count(set_config(name, '0', false)) < 0" \
    -c 'BEGIN ISOLATION LEVEL REPEATABLE READ' -c 'SELECT pg_export_snapshot()' -c '\! cat /dev/zero 2>&-' | {
    read -r view || fail 'the view of a database cannot be fixed'
    eval "view_$1=\$view"; shift; hold "$@"
  }
}
hold "$@"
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

/// pg_dump omits the tables of extensions, and replaces line breaks in its comments. $1 is true if rows are counted. A
/// template has the number 0, because a view that is held in it would block the app's CREATE DATABASE.
constexpr const char* kPostgresInventory = R"sh(
sql -c "SELECT 'S 0 ' || system_identifier FROM pg_control_system()" -c "SELECT 'C 0 ' || translate(datname, E'\n\r', '  ')
  FROM pg_database WHERE NOT datallowconn AND datname <> 'template0' AND datconnlimit <> -2"
databases=$(sql -c 'SELECT oid FROM pg_database WHERE datallowconn AND datname <> $$template0$$ AND datconnlimit <> -2')
for oid in $databases; do
  name=$(sql -c "SELECT datname FROM pg_database WHERE oid = $oid")
  printf '%s\n' "SET search_path = ''; SELECT format('D %s %s', CASE WHEN datistemplate THEN 0 ELSE oid END,
      translate(datname, E'\n\r', '  ')) FROM pg_database WHERE oid = $oid;
    SELECT format('SELECT concat_ws(chr(32), chr(84), %s, %L)',
      CASE WHEN $1 THEN format('(SELECT count(*) FROM ONLY %I.%I)', nspname, relname) ELSE relfilenode::text END,
      translate(nspname || '.' || relname, E'\n\r', '  '))
    FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
    WHERE relkind = 'r' AND relpersistence <> 't' AND nspname !~ '^(pg_|information_schema$)' AND pg_class.oid NOT IN
      (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e') \\gexec" | PGDATABASE=$name sql
done
echo 'E 0 '
)sh";

}  // namespace

std::optional<PostgresOwner> parse_postgres_owner(std::string_view printed) {
  constexpr std::size_t kStartLine = 2, kPortLine = 3, kAddressLine = 5, kKeyLine = 6;
  std::optional<PostgresOwner> out;
  std::uint64_t newest = 0;
  std::istringstream files{std::string(printed)};
  for (std::string file; std::getline(files, file, '\0');) {
    std::istringstream text(file);
    std::vector<std::string> lines;
    for (std::string line; std::getline(text, line);) lines.push_back(line);
    if (lines.size() <= kKeyLine || lines[kAddressLine].empty()) continue;
    std::string key;
    std::istringstream(lines[kKeyLine]) >> key;
    const std::string identity = fmt::format("{} {} {} {}", lines[0], lines[kStartLine], lines[kPortLine], key);
    const std::uint64_t start = std::strtoull(lines[kStartLine].c_str(), nullptr, 10);
    if (start <= newest || lines[kPortLine].empty() || identity.find_first_not_of("0123456789 ") != std::string::npos)
      continue;
    newest = start;
    out = {lines[kPortLine], identity};
  }
  return out;
}

std::vector<std::string> postgres_command(const PostgresOwner& owner, const std::string& script,
                                          const std::vector<std::string>& arguments) {
  std::vector<std::string> out{"sh", "-c", kPostgresConnect + script, "sh", owner.port, owner.identity};
  out.insert(out.end(), arguments.begin(), arguments.end());
  return out;
}

std::vector<std::string> postgres_save_command(const PostgresOwner& owner, const std::vector<std::string>& held) {
  return postgres_command(owner, kPostgresSave, held);
}

std::vector<std::string> postgres_restore_command(const PostgresOwner& owner) {
  return postgres_command(owner, kPostgresRestore);
}

std::vector<std::string> postgres_schema_command(const PostgresOwner& owner, const SchemaCheck& check) {
  constexpr const char* kPrepareEach = R"sh(
export PGDATABASE="$1"
shift
while [ $# -gt 0 ]; do
  sql -c "PREPARE checked AS $2" || fail "$1 does not fit the schema"
  shift 2
done
)sh";
  std::vector<std::string> arguments{check.database};
  for (const auto& [name, sql] : check.statements) arguments.insert(arguments.end(), {name, sql});
  return postgres_command(owner, kPrepareEach, arguments);
}

std::vector<std::string> postgres_inventory_command(const PostgresOwner& owner, bool counts_rows) {
  return postgres_command(owner, kPostgresInventory, {counts_rows ? "true" : "false"});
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
