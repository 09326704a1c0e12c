#include "mirror/postgres/slot.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/plain.h"
#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

/// What an administrator must do: change a setting, or follow the text.
constexpr std::string_view kSettingsQuery = R"(
  SELECT setting, text FROM (VALUES
    (pg_is_in_recovery(), NULL, '-- This server is a standby. Name the primary in the mapping.'),
    (current_setting('wal_level') <> 'logical', 'wal_level', 'logical'),
    (current_setting('max_slot_wal_keep_size') = '-1' AND $4 AND $1 NOT IN (SELECT slot_name FROM pg_replication_slots),
     'max_slot_wal_keep_size', '''10GB'''),
    (current_setting('max_wal_senders') = '0', 'max_wal_senders', '10'),
    (current_setting('max_replication_slots')::int <= (SELECT count(*) FROM pg_replication_slots WHERE slot_name <> $1),
     'max_replication_slots', (current_setting('max_replication_slots')::int + 1)::text),
    ({}, NULL, '-- synchronous_standby_names would match the mirror. List the standbys by name.'),
    ($2 AND (SELECT NOT (rolreplication OR rolsuper) FROM pg_roles WHERE rolname = current_user)
        AND pg_has_role(to_regrole('rds_replication'), 'USAGE') IS NOT TRUE, NULL, format($3::text, current_user))
  ) checks (applies, setting, text) WHERE applies)";

constexpr const char* kHostingQuery = R"(
  SELECT coalesce(current_setting('rds.logical_replication', true), to_regrole('rds_replication')::text, to_regrole('rds_superuser')::text),
         coalesce(current_setting('cloudsql.logical_decoding', true), to_regrole('cloudsqlsuperuser')::text))";

constexpr std::chrono::milliseconds kSlotPoll{100};

constexpr const char* kGrantsQuery = R"(
  SELECT format('GRANT %s ON %s TO %I;', privilege, string_agg(DISTINCT name, ', '), current_user)
  FROM unnest($1::text[], $2::text[]) needed (name, privilege)
  WHERE NOT CASE privilege WHEN 'DELETE' THEN has_table_privilege(name, privilege) ELSE has_any_column_privilege(name, privilege) END
  GROUP BY privilege)";

constexpr const char* kUnmappedQuery = R"(
  SELECT format('ALTER PUBLICATION %I DROP TABLE %s;', pubname, string_agg('ONLY ' || prrelid::regclass, ', '))
  FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
  WHERE pubname = $1 AND prrelid <> ALL ($2::oid[]) GROUP BY pubname)";

constexpr const char* kSlotQuery = R"(
  SELECT s.slot_name, s.wal_status <> 'lost', s.plugin = 'pgoutput' AND s.database = current_database(),
         s.confirmed_flush_lsn - '0/0', pg_current_wal_flush_lsn() - s.restart_lsn, pg_current_wal_flush_lsn() - '0/0',
         pg_postmaster_start_time(), (SELECT concat(oid, ' ', xmin) FROM pg_publication WHERE pubname = $1),
         current_setting('max_slot_wal_keep_size') <> '-1'
  FROM (SELECT) one LEFT JOIN pg_replication_slots s ON s.slot_name = $1)";

std::unexpected<Error> must_be_done(const Connection& source, const std::string& steps) {
  return fail(Code::invalid, "mirror.prerequisites", source.display(),
              "an administrator must apply this first:\n" + to_plain(steps, "\n"));
}

std::string as_owner(const Catalogue& catalogue) {
  std::set<std::string> owners;
  for (const auto& [name, table] : catalogue) {
    if (table.oid != 0) owners.insert(table.owner);
  }
  return fmt::format("-- As the tables' owner ({}) with CREATE on the database, or as a superuser:\n",
                     fmt::join(owners, ", "));
}

/// Two arrays, of tables and of privileges. It recognises plain statements in `erase`, and check_hook finds the rest.
std::vector<std::string> needed_privileges(const Mapping& mapping, const Catalogue& catalogue) {
  std::string erase;
  for (const CollectionMapping& each : mapping.collections) {
    erase += fmt::format("{} {} ", fmt::join(each.erase.statements, " "), fmt::join(each.clean_up, " "));
    if (each.staff)
      erase += fmt::format("{} {} ", fmt::join(each.staff->grant, " "), fmt::join(each.staff->revoke, " "));
  }
  std::vector<std::string> out{"{}", "{}"};
  for (const auto& [name, table] : catalogue) {
    for (const std::string_view command : {"SELECT", "UPDATE", "DELETE FROM"}) {
      if (table.oid == 0 ||
          (command != "SELECT" && erase.find(fmt::format("{} {} ", command, name)) == std::string::npos))
        continue;
      append_to_array(out[0], table.name);
      append_to_array(out[1], command.substr(0, command.find(' ')));
    }
  }
  return out;
}

/// Empty if the publication is as it should be.
Result<std::string> publication_statements(Connection& source, const Mapping& mapping, const Catalogue& catalogue) {
  HF_TRY(const auto found, source.query("SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot, "
                                        "puballtables FROM pg_publication WHERE pubname = $1",
                                        {mapping.name}));
  if (!found.empty() && found[0][1] == "t") {
    return fail(Code::invalid, "mirror.mapping", mapping.name,
                "this publication is for all tables; choose another 'name' in the mapping");
  }
  std::set<std::string> added, dropped;
  for (const auto& [name, table] : catalogue) {
    if (table.oid == 0 || table.is_followed()) continue;
    if (!table.membership.empty()) dropped.insert(table.name);
    if (table.obstacle.empty()) added.insert(table.name);
  }
  const std::string name = importer::postgres::quote_identifier(mapping.name);
  std::string out;
  if (found.empty()) {
    // Without this option, PostgreSQL 18 refuses updates once a table with the identity FULL gets a generated column.
    HF_TRY(const auto version, source.query("SHOW server_version_num"));
    out = fmt::format("CREATE PUBLICATION {} WITH (publish_via_partition_root = true{});\n", name,
                      to_number(version.at(0)[0]) >= 180000 ? ", publish_generated_columns = stored" : "");
  } else if (found[0][0] != "t") {
    out = fmt::format(
        "ALTER PUBLICATION {} SET (publish = 'insert, update, delete, truncate', publish_via_partition_root = true);\n",
        name);
  }
  if (!dropped.empty()) {
    out += fmt::format("ALTER PUBLICATION {} DROP TABLE ONLY {};  -- until then, the app's updates can fail\n", name,
                       fmt::join(dropped, ", ONLY "));
  }
  if (!added.empty()) out += fmt::format("ALTER PUBLICATION {} ADD TABLE {};\n", name, fmt::join(added, ", "));
  return out;
}

/// PostgreSQL's process for an interrupted start keeps creating the slot until the running transactions end. It then
/// needs a moment to notice that its client is gone.
Result<void> drop_old_slot(Connection& source, const Mapping& mapping) {
  for (int polls_in_use = 0; polls_in_use < 50; std::this_thread::sleep_for(kSlotPoll)) {
    HF_TRY(const auto slot,
           source.query("SELECT active, confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = $1",
                        {mapping.name}));
    if (slot.empty()) return {};
    if (slot[0][0] == "f") HF_CHECK(source.query("SELECT pg_drop_replication_slot($1)", {mapping.name}));
    if (slot[0][1]) ++polls_in_use;
  }
  return fail(Code::conflict, "mirror.running", mapping.name, "a mirror is using this slot; stop it first");
}

/// True if the column's name and values are the same bytes in every server encoding.
bool is_always_ascii(const Column& column) {
  const auto types = {"smallint", "integer", "bigint", "numeric", "uuid", "date", "timestamp"};
  const std::string type = column.type.substr(0, column.type.find_first_of(" ("));
  return std::ranges::count(types, type) > 0 &&
         std::ranges::all_of(column.name, [](unsigned char c) { return c < 0x80; });
}

}  // namespace

Result<Hosting> read_hosting(Connection& source) {
  HF_TRY(const auto rows, source.query(kHostingQuery));
  return rows.at(0)[0] ? Hosting::rds : rows.at(0)[1] ? Hosting::cloud_sql : Hosting::self;
}

/// Amazon RDS User Guide, "Performing logical replication for Amazon RDS for PostgreSQL"; Google Cloud,
/// "Configure a Cloud SQL for PostgreSQL database for CDC".
std::string setting_advice(Hosting hosting, std::string_view name, std::string_view value) {
  const bool restarts = name != "max_slot_wal_keep_size", is_level = name == "wal_level";
  switch (hosting) {
    case Hosting::rds:
      return fmt::format("-- Set {} to {} in a custom parameter group of the instance or cluster{}.",
                         is_level ? "rds.logical_replication" : name, is_level ? "1" : value,
                         restarts ? ", and reboot it" : "");
    case Hosting::cloud_sql:
      return fmt::format("-- Set the instance's database flag {} to {}{}.",
                         is_level ? "cloudsql.logical_decoding" : name, is_level ? "on" : value,
                         restarts ? ", and restart it" : ", if your version has it");
    case Hosting::self:
      break;
  }
  return fmt::format("ALTER SYSTEM SET {} = {};{}", name, value,
                     restarts ? "  -- then restart PostgreSQL" : "\nSELECT pg_reload_conf();");
}

Result<Connection> check_prerequisites(Connection& source, const Mapping& mapping, const Catalogue& catalogue,
                                       bool is_first_run) {
  auto replication = connect_to_postgres(mapping, {{"replication", "database"}});
  HF_TRY(const Hosting hosting, read_hosting(source));
  HF_TRY(const auto settings,
         source.query(fmt::format(kSettingsQuery, kMatchesStandbyNames),
                      {mapping.name, replication ? "f" : "t",
                       hosting == Hosting::rds ? "GRANT rds_replication TO %I;" : "ALTER ROLE %I REPLICATION;",
                       // A restored app stays closed until its mirror runs, so that one only warns.
                       is_first_run ? "t" : "f"}));
  const std::string_view administrator = hosting == Hosting::self  ? "a superuser"
                                         : hosting == Hosting::rds ? "the master user of RDS"
                                                                   : "a member of cloudsqlsuperuser";
  std::string steps = settings.empty() ? "" : fmt::format("-- As {}:\n", administrator);
  for (const auto& row : settings) {
    const std::string setting = row[0].value_or(""), text = row[1].value_or("");
    steps += (setting.empty() ? text : setting_advice(hosting, setting, text)) + "\n";
  }
  HF_TRY(const auto grants,
         source.query(kGrantsQuery, needed_privileges(mapping, is_first_run ? catalogue : Catalogue())));
  if (!steps.empty() || !grants.empty()) {
    HF_TRY(std::string statements, publication_statements(source, mapping, catalogue));
    for (const auto& row : grants) statements += row[0].value_or("") + "\n";
    return must_be_done(source, statements.empty() ? steps : steps + as_owner(catalogue) + statements);
  }
  return replication;
}

Result<void> update_publication(Connection& source, const Mapping& mapping, const Catalogue& catalogue) {
  HF_TRY(const std::string statements, publication_statements(source, mapping, catalogue));
  if (statements.empty()) return {};
  auto done = source.postgres().run_script(statements);
  if (!done && done.error().code != Code::unavailable) return must_be_done(source, as_owner(catalogue) + statements);
  HF_CHECK(std::move(done));
  return {};
}

Result<std::string> unmapped_tables_statement(Connection& source, const Mapping& mapping, const Catalogue& catalogue) {
  std::string mapped = "{}";
  for (const auto& [name, table] : catalogue) append_to_array(mapped, std::to_string(table.oid));
  HF_TRY(const auto rows, source.query(kUnmappedQuery, {mapping.name, mapped}));
  return rows.empty() ? "" : rows[0][0].value_or("");
}

Result<Slot> read_slot(Connection& source, const Mapping& mapping) {
  HF_TRY(const auto rows, source.query(kSlotQuery, {mapping.name}));
  const auto& row = rows.at(0);
  if (row[0] && row[2] != "t") {
    return fail(
        Code::invalid, "mirror.mapping", mapping.name,
        "another database or program has a replication slot of this name; choose another 'name' in the mapping");
  }
  return Slot{row[0].has_value(), row[1] == "t",       to_number(row[3]),   to_number(row[4]),
              to_number(row[5]),  row[6].value_or(""), row[7].value_or(""), row[8] == "t"};
}

Result<std::string> identify_source(Connection& replication) {
  auto identified = replication.postgres().run_script("IDENTIFY_SYSTEM");
  if (!identified && identified.error().code == Code::invalid)
    return must_be_done(replication,
                        "-- This address gives no replication connection. Name PostgreSQL itself, not a pooler.\n");
  HF_TRY(const auto system, std::move(identified));
  HF_TRY(const auto database,
         replication.postgres().run_script("SELECT oid FROM pg_database WHERE datname = current_database()"));
  return fmt::format("{} {} {}", system.at(0).at(0).value_or(""), system.at(0).at(1).value_or(""),
                     database.at(0).at(0).value_or(""));
}

Result<void> create_slot(Connection& replication, Connection& source, const Mapping& mapping) {
  HF_CHECK(drop_old_slot(source, mapping));
  HF_CHECK(replication.postgres().run_script("SET lock_timeout = 0"));
  // A copy in the slot's snapshot would keep its locks on all tables until the last one is done.
  HF_CHECK(replication.postgres().run_script(
      fmt::format(R"(CREATE_REPLICATION_SLOT "{}" LOGICAL pgoutput NOEXPORT_SNAPSHOT)", mapping.name)));
  // A commit from before the slot's start is invisible while it waits for a synchronous standby.
  HF_TRY(const auto newest, source.query("SELECT pg_current_xact_id()"));
  for (;; std::this_thread::sleep_for(kSlotPoll)) {
    HF_TRY(const auto oldest, source.query("SELECT pg_snapshot_xmin(pg_current_snapshot())"));
    if (to_number(oldest.at(0)[0]) >= to_number(newest.at(0)[0])) return {};
  }
}

Result<void> start_replication(Connection& replication, const Mapping& mapping, const Catalogue& catalogue) {
  // The stream has every column, and ends for good at a value that cannot be converted to UTF-8. The mirror uses only
  // the keys and the paths of files, so it asks for no conversion unless they need one.
  HF_TRY(const auto encoding, replication.postgres().run_script("SHOW server_encoding"));
  const auto has_ascii_key = [](const auto& each) { return std::ranges::all_of(each.second.key, is_always_ascii); };
  if (encoding.at(0)[0] == "SQL_ASCII" || (mapping.stores.empty() && std::ranges::all_of(catalogue, has_ascii_key)))
    HF_CHECK(replication.postgres().run_script("SET client_encoding = 'SQL_ASCII'"));
  HF_CHECK(replication.postgres().run_script(fmt::format(
      R"(START_REPLICATION SLOT "{0}" LOGICAL 0/0 (proto_version '1', publication_names '"{0}"'))", mapping.name)));
  return {};
}

Result<std::vector<std::string>> remove_slot_and_publication(const Mapping& mapping) {
  if (mapping.engine() != Engine::postgres) return std::vector<std::string>();
  HF_TRY(Connection source, connect_to_source(mapping));
  HF_TRY(const Slot slot, read_slot(source, mapping));
  std::vector<std::string> out;
  if (slot.exists) {
    HF_TRY(const auto dropped, source.query("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots "
                                            "WHERE slot_name = $1 AND NOT active",
                                            {mapping.name}));
    if (dropped.empty())
      return fail(Code::conflict, "mirror.running", mapping.name, "a mirror is using this slot; stop it first");
    out.push_back("dropped the replication slot " + mapping.name);
  }
  if (slot.publication.empty()) return out;
  const std::string drop = fmt::format("DROP PUBLICATION \"{}\";", mapping.name);
  auto dropped = source.postgres().run_script(drop);
  if (!dropped && dropped.error().code == Code::refused) {
    return fail(Code::invalid, "mirror.prerequisites", source.display(),
                "the slot is gone, but only the publication's owner can run: " + drop);
  }
  HF_CHECK(std::move(dropped));
  out.push_back("dropped the publication " + mapping.name);
  return out;
}

}  // namespace holdfast::mirror
