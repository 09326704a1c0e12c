#include "workload/load/postgres_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "workload/databases/dump_readers.h"

namespace holdfast::workload {
namespace {

constexpr const char* kReadImageDatabase = R"sh(
[ -z "${POSTGRES_DB_FILE-}" ] || POSTGRES_DB=$(cat "$POSTGRES_DB_FILE")
)sh";

constexpr const char* kChooseDatabase = R"sh(
printf '%s\n' "SELECT coalesce(nullif(:'chosen', ''), min(name) FILTER (WHERE name = :'dumped'),
    nullif(nullif(:'image', ''), 'postgres'), CASE count(*) WHEN 1 THEN min(name)
    WHEN 0 THEN coalesce(nullif(:'image', ''), nullif(:'dumped', ''), 'postgres') END, '') AS target
  FROM (SELECT datname::text AS name FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres') own \\gset
  SELECT format('CREATE DATABASE %I', :'target')
    WHERE :'target' <> '' AND :'target' NOT IN (SELECT datname FROM pg_database) \\gexec
  SELECT :'target';" | sql -v chosen="$1" -v dumped="$2" -v image="${POSTGRES_DB-}"
)sh";

/// The database itself stays, with its owner, locale and privileges. So do the extensions in `public`, which a dump
/// creates only if they are missing.
constexpr const char* kEmptyDatabase = R"sql(SET client_min_messages = warning;
SELECT format('DROP SCHEMA IF EXISTS %I CASCADE', nspname) FROM pg_namespace
  WHERE nspname !~ '^(pg_.*|public|information_schema)$'
  AND (tableoid, oid) NOT IN (SELECT classid, objid FROM pg_depend WHERE deptype = 'e') \gexec \\
SELECT format('DROP %s IF EXISTS %s CASCADE', type, identity) FROM pg_depend, pg_identify_object(classid, objid, 0)
  WHERE refclassid = 'pg_namespace'::regclass AND refobjid = to_regnamespace('public') AND deptype = 'n'
  AND type NOT IN ('extension', 'statistics object')
  AND (classid, objid) NOT IN (SELECT classid, objid FROM pg_depend WHERE deptype IN ('e', 'i') AND objsubid = 0) \gexec \\
SELECT rolname AS owner, NOT rolsuper AS is_plain_owner FROM pg_roles JOIN pg_database ON datdba = pg_roles.oid
  WHERE datname = current_database() \gset \\
)sql";

/// The app may connect as the database's owner, which then needs the rights of the tables' former owner.
constexpr const char* kCreateRoles = R"sql(
SELECT format('CREATE ROLE %I', name), CASE WHEN :'is_plain_owner' THEN format('GRANT %I TO %I', name, :'owner') END
  FROM unnest(ARRAY[{}]::text[]) name WHERE name <> 'public' AND name NOT IN (SELECT rolname FROM pg_roles) \gexec \\
)sql";

/// Objects without an owner go to the database's. Only a superuser can create some of them.
constexpr const char* kActAsOwner =
    R"sql(\if :is_plain_owner \\ ALTER ROLE :"owner" SUPERUSER; SET ROLE :"owner"; \endif \\ )sql";
constexpr const char* kStopActingAsOwner =
    R"sql(\if :is_plain_owner \\ ALTER ROLE :"owner" NOSUPERUSER; RESET ROLE; \endif)sql";

}  // namespace

std::vector<std::string> choose_postgres_database(const PostgresOwner& owner, const PostgresDump& dump,
                                                  const std::string& chosen) {
  const char* const script = dump.has_several_databases() ? "echo \"${POSTGRES_DB:-postgres}\"" : kChooseDatabase;
  return postgres_command(owner, std::string(kReadImageDatabase) + script,
                          {chosen, dump.databases.empty() ? "" : *dump.databases.begin()});
}

std::vector<std::string> psql_command(const PostgresOwner& owner, const std::string& database) {
  return postgres_command(owner, "PGDATABASE=$1; sql -f - >/dev/null", {database});
}

std::vector<std::string> pg_restore_command(const PostgresOwner& owner) {
  return postgres_command(owner, "pg_restore --no-tablespaces --file=-");
}

std::string sql_before_dump(const PostgresDump& dump) {
  std::string out = kEmptyDatabase;
  if (dump.creates_public_schema && !dump.has_several_databases()) out += "DROP SCHEMA IF EXISTS public CASCADE;";
  if (dump.creates_publication) out += R"(SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication \gexec \\)";
  std::vector<std::string> roles;
  for (const std::string& each : dump.used_roles) {
    if (!dump.created_roles.contains(each)) roles.push_back(postgres_literal(each));
  }
  out += fmt::format(kCreateRoles, fmt::join(roles, ","));
  if (!dump.has_owners) out += kActAsOwner;
  std::ranges::replace(out, '\n', ' ');
  return out;
}

/// Without statistics, the app's first queries can be very slow. ANALYZE calls the functions of indexes.
std::string sql_after_dump(const PostgresDump& dump) {
  return fmt::format("\nRESET SESSION AUTHORIZATION;\n{}\n{}\n{}\nANALYZE; CHECKPOINT;\n",
                     dump.has_owners ? "" : kStopActingAsOwner, dump.settings, kSetSearchPath);
}

}  // namespace holdfast::workload
