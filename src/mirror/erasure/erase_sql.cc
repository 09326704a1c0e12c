#include "mirror/erasure/erase_sql.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"

namespace holdfast::mirror {
namespace {

/// The connection's advice is for reading.
Result<void> as_hook_result(Result<void> done) {
  if (!done && importer::sql::is_denied(done.error())) {
    std::string& what = done.error().what;
    what = what.substr(0, what.rfind(';')) + "; grant the role what 'erase' needs";
  }
  return done;
}

Result<void> run_guarded(const SqlErasure& erasure) {
  HF_TRY(const bool is_done, engine_of(erasure.database).run_if_only_own_row(erasure));
  if (is_done) return {};
  HF_CHECK(erasure.begin(SqlErasure::Snapshot::one));
  HF_CHECK(engine_of(erasure.database).lock_account(erasure));
  HF_TRY(const auto others, erasure.count_others());
  HF_CHECK(erasure.run_statements());
  return erasure.check_others(others);
}

Result<void> commit_guarded(const SqlErasure& erasure) {
  Result<void> done = run_guarded(erasure);
  HF_CHECK(erasure.database.query(done ? "COMMIT" : "ROLLBACK"));
  return done;
}

}  // namespace

Result<void> SqlErasure::begin(Snapshot snapshot) const {
  HF_CHECK(require_rollback(database, statements));
  return engine_of(database).begin_writes(database, snapshot, std::chrono::minutes(5));
}

Result<void> SqlErasure::run_statements() const {
  HF_CHECK(precondition());
  HF_CHECK(as_hook_result(engine_of(database).run_statements(database, statements, id)));
  return precondition();
}

/// It ignores `where`, because people whom the mirror does not copy need the same protection.
Result<SqlErasure::Census> SqlErasure::count_others() const {
  const SourceEngine& engine = engine_of(database);
  Census out;
  for (const CollectionMapping& each : mapping.people()) {
    HF_TRY(const std::string from, from_sql(catalogue, each));
    // Two tables with the same prefix share their ids, but not always their type.
    const std::string subject = &each == &people ? enclosed(each.subject) : text_sql(each, each.subject);
    const std::string sql =
        fmt::format("SELECT {} & 65535, count(*) FROM {} WHERE NOT {} AND {} GROUP BY 1",
                    engine.hash_sql({&subject, 1}), from, engine.is_id_sql(subject), is_kept_sql(each));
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
    if (lost > 0) return harm_to_others(lost, *table);
  }
  return {};
}

Result<std::vector<std::string>> SqlErasure::reversible_part(std::vector<std::string>* others) const {
  HF_TRY(const auto irreversible, engine_of(database).find_irreversible(database, statements));
  std::vector<std::string> out;
  for (std::size_t at = 0; at < statements.size(); ++at) {
    if (!irreversible[at]) out.push_back(statements[at]);
    if (irreversible[at] && others) others->push_back(statements[at]);
  }
  return out;
}

/// Each step commits before the next begins, because a later one may delete the rows by which it finds its own.
Result<void> SqlErasure::commit() const {
  const SourceEngine& engine = engine_of(database);
  HF_TRY(const auto irreversible, engine.find_irreversible(database, statements));
  std::map<std::size_t, std::string> confined;
  for (std::size_t at = 0; at < statements.size(); ++at) {
    if (!irreversible[at]) continue;
    HF_TRY(confined[at], engine.confine_to_person(*this, statements[at]));
  }
  std::vector<std::string> step;
  for (std::size_t at = 0; at < statements.size(); ++at) {
    step.push_back(irreversible[at] ? confined[at] : statements[at]);
    if (!irreversible[at] && at + 1 < statements.size() && !irreversible[at + 1]) continue;
    HF_CHECK(irreversible[at] ? with(step).run_statements() : commit_guarded(with(step)));
    step.clear();
  }
  return {};
}

std::unexpected<Error> harm_to_others(std::int64_t count, const CollectionMapping& people) {
  return fail(
      Code::conflict, "mirror.erase.guard", "",
      fmt::format("the SQL would also remove {} from {}, so it is rolled back; 'holdfast mirror preview' shows "
                  "the rows. Correct the SQL, or detach those people first",
                  counted(static_cast<std::uint64_t>(count), "other person", "other people"), to_plain(people.table)));
}

Result<void> require_rollback(Connection& source, std::span<const std::string> statements) {
  HF_TRY(const auto irreversible, engine_of(source).find_irreversible(source, statements));
  if (std::ranges::count(irreversible, true) == 0) return {};
  return fail(
      Code::invalid, "mirror.prerequisites", source.display(),
      "the SQL writes a table that ignores ROLLBACK, so the mirror could not undo a mistake. Convert that table "
      "with ALTER TABLE … ENGINE = InnoDB");
}

Result<void> check_statement(Connection& source, const std::string& statement) {
  return as_hook_result(engine_of(source).check_statement(source, statement));
}

}  // namespace holdfast::mirror
