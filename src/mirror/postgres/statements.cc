// Runs a mapping's statements, and counts what they write.
#include <fmt/format.h>

#include "mirror/erasure/erase_sql.h"
#include "mirror/postgres/engine.h"

namespace holdfast::mirror {
namespace {

/// The counters can include earlier transactions of the session, so only their differences count.
constexpr const char* kWritesQuery = R"(
  SELECT c.oid, format('%s.%I', c.relnamespace::regnamespace, c.relname), sum(n_tup_ins), sum(n_tup_upd), sum(n_tup_del)
  FROM pg_stat_xact_user_tables s JOIN pg_class c ON c.oid = coalesce(pg_partition_root(s.relid), s.relid)
  WHERE n_tup_ins + n_tup_upd + n_tup_del > 0 GROUP BY 1, 2)";

/// The person's rows, and the changes to the tables of people. It reads no other table's counters.
constexpr std::string_view kOwnRowsQuery = R"(
  SELECT count(*), current_setting('track_counts'), (
    SELECT sum(pg_stat_get_xact_tuples_updated(part) + pg_stat_get_xact_tuples_deleted(part)) FROM (
      SELECT unnest($2::oid[]) UNION SELECT relid FROM unnest($2::oid[]) root, pg_partition_tree(root)) parts (part))
  FROM {} WHERE {} = $1 AND {})";

Result<void> add_writes(Connection& database, std::int64_t sign, Writes& out) {
  HF_TRY(const auto rows, database.query(kWritesQuery));
  for (const auto& row : rows) {
    TableWrites& table = out[static_cast<std::uint32_t>(to_number(row[0]))];
    table.name = row[1].value_or("");
    table.inserted += sign * to_number(row[2]);
    table.updated += sign * to_number(row[3]);
    table.deleted += sign * to_number(row[4]);
  }
  return {};
}

}  // namespace

Result<void> PostgresEngine::check_statement(Connection& source, const std::string& statement) const {
  if (::strncasecmp(statement.c_str(), "call ", 5) == 0) return {};  // A procedure has no plan.
  HF_CHECK(source.query("PREPARE erase AS " + statement));
  const auto planned = source.postgres().run_script("EXPLAIN EXECUTE erase(NULL)");
  HF_CHECK(source.query("DEALLOCATE erase"));
  HF_CHECK(planned);
  return {};
}

Result<void> PostgresEngine::begin_writes(Connection& source, Snapshot snapshot, std::chrono::seconds timeout) const {
  HF_CHECK(source.postgres().run_script(
      fmt::format("BEGIN READ WRITE ISOLATION LEVEL {}; SET LOCAL statement_timeout = '{}s'",
                  snapshot == Snapshot::one ? "REPEATABLE READ" : "READ COMMITTED", timeout.count())));
  return {};
}

/// A write of a row that has changed since the snapshot fails by itself.
Result<void> PostgresEngine::lock_account(const SqlErasure&) const { return {}; }

Result<void> PostgresEngine::run_deferring(Connection& source, std::span<const std::string> statements,
                                           const std::string& id) const {
  for (const std::string& statement : statements) HF_CHECK(source.query(statement, {id}));
  return {};
}

Result<void> PostgresEngine::run_deferred(Connection& source) const {
  HF_CHECK(source.query("SET CONSTRAINTS ALL IMMEDIATE"));
  return {};
}

Result<void> PostgresEngine::run_deferred_briefly(Connection& source, std::chrono::seconds timeout) const {
  HF_CHECK(source.query("SET LOCAL statement_timeout = '1s'"));
  HF_CHECK(run_deferred(source));
  HF_CHECK(source.query(fmt::format("SET LOCAL statement_timeout = '{}s'", timeout.count())));
  return {};
}

Result<Writes> count_writes(const SqlErasure& erasure) {
  Writes out;
  HF_CHECK(add_writes(erasure.database, -1, out));
  HF_CHECK(erasure.run_statements());
  HF_CHECK(add_writes(erasure.database, 1, out));
  std::erase_if(out,
                [](const auto& each) { return each.second.inserted + each.second.updated + each.second.deleted == 0; });
  return out;
}

/// The usual erasure writes one row in the tables of people: the person's own. PostgreSQL's counters prove that without
/// a scan.
Result<bool> PostgresEngine::run_if_only_own_row(const SqlErasure& erasure) const {
  const auto& [database, mapping, catalogue, people, statements, id, precondition] = erasure;
  std::vector<std::uint32_t> tables;
  for (const CollectionMapping& each : mapping.people()) {
    const Table& table = catalogue.at(each.table);
    if (!table.obstacle.empty() || !each.joins.empty() || has_word(each.subject + " " + is_kept_sql(each), "select"))
      return false;
    tables.push_back(table.oid);
  }
  HF_TRY(const std::string from, from_sql(catalogue, people));
  const std::string own_rows = fmt::format(kOwnRowsQuery, from, enclosed(people.subject), is_kept_sql(people));
  const Parameters parameters{id, fmt::format("{{{}}}", fmt::join(tables, ","))};
  HF_CHECK(erasure.begin(SqlErasure::Snapshot::per_statement));
  HF_TRY(const auto before, database.query(own_rows, parameters));
  HF_CHECK(erasure.run_statements());
  HF_TRY(const auto after, database.query(own_rows, parameters));
  const auto growth = [&](std::size_t column) {
    return to_number(after.at(0)[column]) - to_number(before.at(0)[column]);
  };
  if (before.at(0)[1] == "on" && growth(2) == -growth(0)) return true;
  HF_CHECK(database.query("ROLLBACK"));
  return false;
}

}  // namespace holdfast::mirror
