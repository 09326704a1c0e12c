#include "mirror/slot.h"

#include <fmt/format.h>

#include <set>

#include "base/plain.h"

namespace holdfast::mirror {
namespace {

/// What a superuser must do. A mirror that counted as a synchronous standby would make the app's commits wait for it,
/// while it waits for them.
constexpr const char* kSettingsQuery = R"(
  SELECT advice FROM (VALUES
    (pg_is_in_recovery(), '-- This server is a standby. Name the primary in the mapping.'),
    (current_setting('wal_level') <> 'logical', 'ALTER SYSTEM SET wal_level = logical;  -- then restart PostgreSQL'),
    (current_setting('max_wal_senders') = '0', 'ALTER SYSTEM SET max_wal_senders = 10;  -- then restart PostgreSQL'),
    (current_setting('max_replication_slots')::int <= (SELECT count(*) FROM pg_replication_slots WHERE slot_name <> $1),
     format('ALTER SYSTEM SET max_replication_slots = %s;  -- then restart PostgreSQL', current_setting('max_replication_slots')::int + 1)),
    (current_setting('synchronous_standby_names') ~ '\*|\mholdfast\M',
     '-- synchronous_standby_names would match the mirror. List the standbys by name.'),
    ($2 AND (SELECT NOT (rolreplication OR rolsuper) FROM pg_roles WHERE rolname = current_user),
     format('ALTER ROLE %I REPLICATION;', current_user))
  ) checks (applies, advice) WHERE applies)";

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

tl::unexpected<Error> must_be_done(const Connection& source, const std::string& steps) {
  return fail(Code::invalid, "mirror.prerequisites", source.display(),
              "an administrator must apply this first:\n" + to_plain(steps, "\n"));
}

std::string as_owner(const Catalogue& catalogue) {
  std::set<std::string> owners;
  for (const auto& [name, table] : catalogue) {
    if (table.oid != 0) owners.insert(table.owner);
  }
  return fmt::format("-- As a superuser, or as the tables' owner ({}) with CREATE on the database:\n",
                     fmt::join(owners, ", "));
}

/// Two arrays, of tables and of privileges. It recognises plain statements in `erase`, and check_hook finds the rest.
std::vector<std::string> needed_privileges(const Mapping& mapping, const Catalogue& catalogue) {
  std::string erase;
  for (const CollectionMapping& each : mapping.collections)
    erase += fmt::format("{} ", fmt::join(each.erase.statements, " "));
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
    out = fmt::format("CREATE PUBLICATION {} WITH (publish_via_partition_root = true);\n", name);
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

}  // namespace

Result<Connection> check_prerequisites(Connection& source, const Mapping& mapping, const Catalogue& catalogue,
                                       bool is_first_run) {
  auto replication = connect_to_source(mapping, {{"replication", "database"}});
  HF_TRY(const auto settings, source.query(kSettingsQuery, {mapping.name, replication ? "f" : "t"}));
  std::string steps = settings.empty() ? "" : "-- As a superuser:\n";
  for (const auto& row : settings) steps += row[0].value_or("") + "\n";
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
  auto done = source.run_script(statements);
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
  auto identified = replication.run_script("IDENTIFY_SYSTEM");
  if (!identified && identified.error().code == Code::invalid)
    return must_be_done(replication,
                        "-- This address gives no replication connection. Name PostgreSQL itself, not a pooler.\n");
  HF_TRY(const auto system, std::move(identified));
  HF_TRY(const auto database, replication.run_script("SELECT oid FROM pg_database WHERE datname = current_database()"));
  return fmt::format("{} {} {}", system.at(0).at(0).value_or(""), system.at(0).at(1).value_or(""),
                     database.at(0).at(0).value_or(""));
}

Result<void> create_slot(Connection& replication, Connection& reader, const Mapping& mapping, const Slot& old) {
  if (old.exists) HF_CHECK(reader.query("SELECT pg_drop_replication_slot($1)", {mapping.name}));
  HF_CHECK(replication.run_script("SET lock_timeout = 0"));
  HF_TRY(const auto slot, replication.run_script(fmt::format(
                              R"(CREATE_REPLICATION_SLOT "{}" LOGICAL pgoutput EXPORT_SNAPSHOT)", mapping.name)));
  HF_CHECK(
      reader.run_script(fmt::format("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '{}'",
                                    slot.at(0).at(2).value_or(""))));
  return {};
}

Result<std::vector<std::string>> remove_slot_and_publication(const Mapping& mapping) {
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
  auto dropped = source.run_script(drop);
  if (!dropped && dropped.error().code == Code::refused) {
    return fail(Code::invalid, "mirror.prerequisites", source.display(),
                "the slot is gone, but only the publication's owner can run: " + drop);
  }
  HF_CHECK(std::move(dropped));
  out.push_back("dropped the publication " + mapping.name);
  return out;
}

}  // namespace holdfast::mirror
