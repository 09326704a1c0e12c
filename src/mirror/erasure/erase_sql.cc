#include "mirror/erasure/erase_sql.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"

namespace holdfast::mirror {
namespace {

/// The counters can include earlier transactions of the session, so only their differences count.
constexpr const char* kWritesQuery = R"(
  SELECT c.oid, format('%s.%I', c.relnamespace::regnamespace, c.relname), sum(n_tup_ins), sum(n_tup_upd), sum(n_tup_del)
  FROM pg_stat_xact_user_tables s JOIN pg_class c ON c.oid = coalesce(pg_partition_root(s.relid), s.relid)
  WHERE n_tup_ins + n_tup_upd + n_tup_del > 0 GROUP BY 1, 2)";

/// The connection's advice is for reading.
Result<void> as_hook_result(Result<std::vector<importer::postgres::Row>> done) {
  if (done) return {};
  Error error = std::move(done).error();
  if (error.slug == "cli.postgres.denied")
    error.what = error.what.substr(0, error.what.rfind(';')) + "; grant the role what 'erase' needs";
  return tl::unexpected<Error>(std::move(error));
}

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

/// The usual erasure writes one row in the tables of people: the person's own. PostgreSQL's counters prove that without
/// a scan. Returns false if they do not.
Result<bool> run_if_only_own_row(const SqlErasure& erasure) {
  const auto& [database, mapping, catalogue, people, statements, id, precondition] = erasure;
  std::vector<std::uint32_t> tables;
  for (const CollectionMapping& each : mapping.people()) {
    const Table& table = catalogue.at(each.table);
    if (!table.obstacle.empty() || !each.joins.empty() || has_word(each.subject + " " + is_kept_sql(each), "select"))
      return false;
    tables.push_back(table.oid);
  }
  HF_TRY(const std::string from, from_sql(catalogue, people));
  const std::string own_rows =
      fmt::format("SELECT count(*), current_setting('track_counts') FROM {} WHERE {} = $1 AND {}", from,
                  enclosed(people.subject), is_kept_sql(people));
  HF_CHECK(erasure.begin(SqlErasure::Snapshot::per_statement));
  HF_TRY(const auto before, database.query(own_rows, {id}));
  HF_TRY(Writes writes, erasure.run_statements());
  HF_TRY(const auto after, database.query(own_rows, {id}));
  std::int64_t written = 0;
  for (const std::uint32_t table : tables) written += writes[table].updated + writes[table].deleted;
  if (before.at(0)[1] == "on" && written == to_number(before.at(0)[0]) - to_number(after.at(0)[0])) return true;
  HF_CHECK(database.run_script("ROLLBACK"));
  return false;
}

Result<void> run_guarded(const SqlErasure& erasure) {
  HF_TRY(const bool is_done, run_if_only_own_row(erasure));
  if (is_done) return {};
  HF_CHECK(erasure.begin(SqlErasure::Snapshot::one));
  HF_TRY(const auto others, erasure.count_others());
  HF_CHECK(erasure.run_statements());
  return erasure.check_others(others);
}

}  // namespace

Result<void> SqlErasure::begin(Snapshot snapshot) const {
  HF_CHECK(database.run_script(fmt::format("BEGIN READ WRITE ISOLATION LEVEL {}; SET LOCAL statement_timeout = '5min'",
                                           snapshot == Snapshot::one ? "REPEATABLE READ" : "READ COMMITTED")));
  return {};
}

Result<Writes> SqlErasure::run_statements() const {
  Writes out;
  HF_CHECK(precondition());
  HF_CHECK(add_writes(database, -1, out));
  for (const std::string& statement : statements) HF_CHECK(as_hook_result(database.query(statement, {id})));
  // Deferred triggers would otherwise run after the guard.
  HF_CHECK(as_hook_result(database.run_script("SET CONSTRAINTS ALL IMMEDIATE")));
  HF_CHECK(precondition());
  HF_CHECK(add_writes(database, 1, out));
  std::erase_if(out,
                [](const auto& each) { return each.second.inserted + each.second.updated + each.second.deleted == 0; });
  return out;
}

/// It ignores `where`, because people whom the mirror does not copy need the same protection.
Result<SqlErasure::Census> SqlErasure::count_others() const {
  Census out;
  for (const CollectionMapping& each : mapping.people()) {
    HF_TRY(const std::string from, from_sql(catalogue, each));
    // Two tables with the same prefix share their ids, but not always their type.
    const std::string sql = fmt::format(
        "SELECT pg_catalog.hashtext({0}::text) & 65535, count(*) FROM {1} WHERE {0}{2} <> $1 AND {3} GROUP BY 1",
        enclosed(each.subject), from, &each == &people ? "" : "::text", is_kept_sql(each));
    HF_TRY(const auto groups, database.query(sql, {each.id_prefix == people.id_prefix ? id : ""}));
    for (const auto& group : groups) out[&each][to_number(group[0])] = to_number(group[1]);
  }
  return out;
}

Result<void> SqlErasure::check_others(const Census& before) const {
  HF_TRY(Census after, count_others());
  for (const auto& [table, groups] : before) {
    std::int64_t lost = 0;
    for (const auto& [group, count] : groups) lost += std::max<std::int64_t>(0, count - after[table][group]);
    if (lost == 0) continue;
    return fail(
        Code::conflict, "mirror.erase.guard", "",
        fmt::format("the SQL would also remove {} from {}, so it is rolled back; 'holdfast mirror preview' shows "
                    "the rows. Correct the SQL, or detach those people first",
                    counted(static_cast<std::uint64_t>(lost), "other person", "other people"), to_plain(table->table)));
  }
  return {};
}

Result<void> SqlErasure::commit() const {
  Result<void> done = run_guarded(*this);
  if (done) return as_hook_result(database.run_script("COMMIT"));
  HF_CHECK(database.run_script("ROLLBACK"));
  return done;
}

Result<void> check_statement(Connection& source, const std::string& statement) {
  if (::strncasecmp(statement.c_str(), "call ", 5) == 0) return {};  // A procedure has no plan.
  HF_CHECK(as_hook_result(source.query("PREPARE erase AS " + statement)));
  Result<void> planned = as_hook_result(source.run_script("EXPLAIN EXECUTE erase(NULL)"));
  HF_CHECK(source.run_script("DEALLOCATE erase"));
  return planned;
}

}  // namespace holdfast::mirror
