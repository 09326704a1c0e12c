#include "mirror/erasure/erase_sql.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "base/plain.h"

namespace holdfast::mirror {
namespace {

constexpr std::chrono::minutes kStatementTimeMax{5};

/// The connection's advice is for reading.
Result<void> as_hook_result(Result<void> done) {
  if (!done && importer::sql::is_denied(done.error())) {
    std::string& what = done.error().what;
    what = what.substr(0, what.rfind(';')) + "; grant the role what 'erase' needs";
  }
  return done;
}

using Clock = std::chrono::steady_clock;
using ErasureGroup = std::span<const SqlErasure* const>;

/// A transaction keeps its row locks, so it takes on further people only for this long, or as long as its census took.
constexpr std::chrono::milliseconds kSharedTransactionTime{250};
constexpr std::size_t kSharedTransactionPeopleMax = 256;

Result<void> end_transaction(Connection& database, Result<void> done) {
  HF_CHECK(database.query(done ? "COMMIT" : "ROLLBACK"));
  return done;
}

/// The census leaves out all who share the transaction. This keeps them from removing each other.
class CompanionGuard {
 public:
  /// Fails if one of `group`, other than `erased`, has fewer rows in a table of people than at the last call.
  Result<void> check(ErasureGroup group, const SqlErasure* erased = nullptr) {
    const SqlErasure& first = *group.front();
    Row ids;
    ids.reserve(group.size());
    for (const SqlErasure* const each : group) ids.emplace_back(each->id);
    for (const CollectionMapping& people : first.mapping.people()) {
      if (people.id_prefix != first.people.id_prefix) continue;
      HF_TRY(const std::string from, from_sql(first.catalogue, people));
      HF_TRY(const auto rows,
             engine_of(first.database)
                 .group_by_id(first.database, from, enclosed(people.subject), ids, {is_kept_sql(people)}));
      std::vector<std::int64_t> counts(group.size());
      for (const Row& row : rows) {
        if (is_true(row[2])) counts.at(static_cast<std::size_t>(to_number(row[0]))) += to_number(row[1]);
      }
      for (std::size_t i = 0; i < group.size(); ++i) {
        const std::int64_t earlier = std::exchange(counts_[{&people, group[i]}], counts[i]);
        if (counts[i] < earlier && group[i] != erased) return harm_to_others(1, people);
      }
    }
    return {};
  }

 private:
  std::map<std::pair<const CollectionMapping*, const SqlErasure*>, std::int64_t> counts_;
};

/// How far a transaction came in its group.
struct Progress {
  std::size_t erased = 0;
  std::optional<std::size_t> suspect;  ///< at whose lock or statements it failed
};

/// Runs the first erasures of the group, and leaves the transaction open.
Result<void> run_guarded(ErasureGroup group, Progress& progress) {
  const SqlErasure& first = *group.front();
  const SourceEngine& engine = engine_of(first.database);
  HF_CHECK(first.begin(SqlErasure::Snapshot::one));
  const auto begun = Clock::now();
  std::set<std::string_view> ids;
  std::size_t locked = 0;
  do {
    progress.suspect = locked;
    HF_CHECK(engine.lock_account(*group[locked]));
    if (locked > 0) ids.insert(group[locked]->id);
  } while (++locked < std::min(group.size(), kSharedTransactionPeopleMax) &&
           Clock::now() < begun + kSharedTransactionTime);
  progress.suspect.reset();
  group = group.first(locked);
  HF_TRY(const auto others, first.list_others(ids));
  if (group.size() == 1) {
    progress.erased = 1;
    HF_CHECK(first.run_statements());
    return first.check_others(others);
  }
  const auto deadline = Clock::now() + std::max<Clock::duration>(kSharedTransactionTime, Clock::now() - begun);
  CompanionGuard companions;
  HF_CHECK(companions.check(group));
  do {
    const ErasureGroup rest = group.subspan(progress.erased);
    const SqlErasure& each = *rest.front();
    progress.suspect = progress.erased;
    HF_CHECK(each.precondition());
    HF_CHECK(engine.run_deferring(each.database, each.statements, each.id));
    HF_CHECK(each.precondition());
    progress.suspect.reset();
    HF_CHECK(companions.check(rest.first(std::min<std::size_t>(2, rest.size())), &each));
  } while (++progress.erased < group.size() && Clock::now() < deadline);
  // Deferred triggers run while all their locks are held. If that is slow, the group fails and is divided.
  HF_CHECK(engine.run_deferred_briefly(first.database, kStatementTimeMax));
  HF_CHECK(companions.check(group));
  return first.check_others(others, ids);
}

/// A group that fails is divided. Its suspect comes last, so that the others do not wait for them again.
std::vector<Result<void>> commit_guarded(std::span<const SqlErasure> erasures) {
  Connection& database = erasures.front().database;
  std::vector<Result<void>> out(erasures.size());
  const auto result_of = [&](const SqlErasure* each) -> Result<void>& {
    return out[static_cast<std::size_t>(each - erasures.data())];
  };
  std::vector<const SqlErasure*> unproven;
  for (const SqlErasure& each : erasures) {
    const Result<bool> is_done = engine_of(database).run_if_only_own_row(each);
    if (is_done && !*is_done) {
      unproven.push_back(&each);
    } else {
      result_of(&each) = end_transaction(database, is_done ? Result<void>() : std::unexpected(is_done.error()));
    }
  }
  for (std::deque<ErasureGroup> groups{unproven}; !groups.empty();) {
    const ErasureGroup group = groups.front();
    groups.pop_front();
    if (group.empty()) continue;
    Progress progress;
    Result<void> done = end_transaction(database, run_guarded(group, progress));
    if (done) {
      groups.push_front(group.subspan(progress.erased));
    } else if (group.size() == 1) {
      result_of(group.front()) = std::move(done);
    } else if (const auto at = progress.suspect) {
      groups.insert(groups.begin(), {group.first(*at), group.subspan(*at + 1)});
      groups.push_back(group.subspan(*at, 1));
    } else {
      groups.insert(groups.begin(), {group.first(group.size() / 2), group.subspan(group.size() / 2)});
    }
  }
  return out;
}

/// Each step commits before the next begins, because a later one may delete the rows by which it finds its own.
Result<void> commit_in_steps(const SqlErasure& erasure, const std::vector<bool>& irreversible) {
  const std::vector<std::string>& statements = erasure.statements;
  std::map<std::size_t, std::string> confined;
  for (std::size_t at = 0; at < statements.size(); ++at) {
    if (!irreversible[at]) continue;
    HF_TRY(confined[at], engine_of(erasure.database).confine_to_person(erasure, statements[at]));
  }
  std::vector<std::string> step;
  const SqlErasure part = erasure.with(step);
  for (std::size_t at = 0; at < statements.size(); ++at) {
    step.push_back(irreversible[at] ? confined[at] : statements[at]);
    if (!irreversible[at] && at + 1 < statements.size() && !irreversible[at + 1]) continue;
    HF_CHECK(irreversible[at] ? part.run_statements() : commit_guarded({&part, 1}).front());
    step.clear();
  }
  return {};
}

}  // namespace

Result<void> SqlErasure::begin(Snapshot snapshot) const {
  HF_CHECK(require_rollback(database, statements));
  return engine_of(database).begin_writes(database, snapshot, kStatementTimeMax);
}

Result<void> SqlErasure::run_statements() const {
  HF_CHECK(precondition());
  HF_CHECK(as_hook_result(engine_of(database).run_statements(database, statements, id)));
  return precondition();
}

/// It ignores `where`, because people whom the mirror does not copy need the same protection.
Result<SqlErasure::Census> SqlErasure::list_others(const std::set<std::string_view>& companions) const {
  Census out;
  for (const CollectionMapping& each : mapping.people()) {
    HF_TRY(const std::string from, from_sql(catalogue, each));
    // Two tables with the same prefix share their ids, but not always their type.
    const bool shares_ids = each.id_prefix == people.id_prefix;
    const std::string text = text_sql(each, each.subject);
    const std::string sql =
        fmt::format("SELECT {} FROM {} WHERE NOT {} AND {}", text, from,
                    engine_of(database).is_id_sql(&each == &people ? enclosed(each.subject) : text), is_kept_sql(each));
    std::vector<std::size_t>& hashes = out[&each];
    HF_CHECK(database.stream(sql, {shares_ids ? id : ""}, [&](std::span<Cell> cells) {
      if (!shares_ids || !companions.contains(cells[0].text))
        hashes.push_back(std::hash<std::string_view>()(cells[0].text));
      return Result<void>();
    }));
    std::ranges::sort(hashes);
  }
  return out;
}

Result<void> SqlErasure::check_others(const Census& before, const std::set<std::string_view>& companions) const {
  HF_TRY(Census after, list_others(companions));
  for (const auto& [table, hashes] : before) {
    std::vector<std::size_t> lost;
    std::ranges::set_difference(hashes, after[table], std::back_inserter(lost));
    if (!lost.empty()) return harm_to_others(std::ssize(lost), *table);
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

std::vector<Result<void>> commit_erasures(std::span<const SqlErasure> erasures) {
  if (erasures.empty() || erasures.front().statements.empty()) return std::vector<Result<void>>(erasures.size());
  const SqlErasure& first = erasures.front();
  const auto irreversible = engine_of(first.database).find_irreversible(first.database, first.statements);
  if (irreversible && std::ranges::count(*irreversible, true) == 0) return commit_guarded(erasures);
  std::vector<Result<void>> out;
  out.reserve(erasures.size());
  for (const SqlErasure& each : erasures)
    out.push_back(irreversible ? commit_in_steps(each, *irreversible) : std::unexpected(irreversible.error()));
  return out;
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
