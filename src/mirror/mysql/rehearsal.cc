// Nothing tells which rows a cascade or a trigger has written, and a user without the privilege TRIGGER sees no
// trigger, so a preview compares all tables. The statements run twice. The first run shows which buckets of rows
// change, and is rolled back. The second is between two reads of those buckets.
#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "importer/mysql/statement.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/erasure/preview.h"
#include "mirror/mysql/engine.h"
#include "mirror/mysql/simple_write.h"

namespace holdfast::mirror::mysql {
namespace {

constexpr std::size_t kComparedRowsMax = 500'000, kKeysShown = 10;

struct ComparedRow {
  std::optional<std::string> owner;
  Row hashes;  ///< of its columns
};
/// By their key, or without one by the hash of the whole row.
using ComparedRows = std::multimap<std::string, ComparedRow>;

class ComparedTable {
 public:
  ComparedTable(const SqlErasure& erasure, Table table) : erasure_(&erasure), table_(std::move(table)) {
    for (const Column& column : table_.columns) values_.push_back(column_for_hash(column, "t"));
    hash_ = engine_of(Engine::mysql).hash_sql(values_);
    const std::string key = key_columns_sql(table_, "t");
    name_ = key.empty() ? hash_ : fmt::format("CONCAT_WS(':', {})", key);
    bucket_ = fmt::format("(CRC32({}) & 4095)", name_);
  }

  /// After the second call, the sums that differ from the first are left.
  Result<void> toggle_sums() {
    HF_TRY(const auto sums, database().query(fmt::format("SELECT {}, count(*), sum({}) FROM {} t GROUP BY 1", bucket_,
                                                         hash_, table_.name)));
    for (const Row& sum : sums) {
      if (sums_.erase(sum) == 0) sums_.insert(sum);
    }
    return {};
  }

  Result<void> read_before() {
    HF_TRY(before_, read_changed_buckets());
    return {};
  }

  Result<void> add_fates(Preview& out) {
    HF_TRY(ComparedRows after, read_changed_buckets());
    for (const auto& [name, row] : before_) {
      const auto same = after.find(name);
      if (same == after.end()) {
        note(table_.key.empty() ? "deleted or changed" : "deleted", row.owner, "", name);
        continue;
      }
      std::set<std::string> columns;
      for (std::size_t i = 0; i < row.hashes.size(); ++i) {
        if (row.hashes[i] != same->second.hashes[i]) columns.insert(table_.columns[i].name);
      }
      if (!columns.empty()) note("changed", row.owner, fmt::format("{}", fmt::join(columns, ", ")), name);
      after.erase(same);
    }
    std::ranges::stable_sort(fates_, std::greater(), &PreviewedRows::action);
    std::ranges::move(fates_, std::back_inserter(out.rows));
    if (!after.empty()) out.rows.push_back({table_.name, "added", static_cast<std::int64_t>(after.size())});
    return {};
  }

  /// For a statement that cannot be tried. It selects the rows, as they are before the erasure's other statements.
  Result<void> note_selected(const SimpleWrite& write, Preview& out) {
    HF_TRY(const std::string selected,
           importer::mysql::with_exact_id(write.select_rows(), erasure_->id, database().mysql().collation()));
    HF_TRY(const auto rows, database().query(fmt::format("SELECT DISTINCT {}, {} FROM ({}) t LIMIT {}", name_,
                                                         owner_sql(), selected, kComparedRowsMax),
                                             {erasure_->id}));
    const bool deletes = write.assignments.empty();
    for (const Row& row : rows) {
      note(deletes ? "deleted" : "changed", row[1], "", row[0].value_or(""));
      if (deletes && row[1] == erasure_->people.id_prefix + erasure_->id) ++out.not_applied[table_.name];
    }
    std::ranges::move(fates_, std::back_inserter(out.rows));
    return {};
  }

 private:
  Connection& database() const { return erasure_->database; }

  /// The row's subject in the first collection that gives it one.
  std::string owner_sql() const {
    std::string owners;
    for (const CollectionMapping& mapped : erasure_->mapping.collections) {
      if (erasure_->catalogue.at(mapped.table).name != table_.name) continue;
      const std::string id =
          importer::mysql::quote_literal(mapped.id_prefix) + " || " + text_sql(mapped, mapped.subject);
      owners += fmt::format(", (SELECT {} FROM (SELECT 1) holdfast_row{} WHERE {} LIMIT 1)", id,
                            joins_sql(erasure_->catalogue, mapped), mapped.is_people ? "true" : enclosed(mapped.where));
    }
    return owners.empty() ? "NULL" : "COALESCE(NULL" + owners + ", '')";
  }

  Result<ComparedRows> read_changed_buckets() const {
    std::set<std::string> buckets;
    for (const Row& sum : sums_) buckets.insert(sum[0].value_or("0"));
    ComparedRows out;
    if (buckets.empty()) return out;
    HF_TRY(const auto rows,
           database().mysql().query_leniently(fmt::format(
               "SELECT {}, {}, SHA2({}, 256) FROM {} t WHERE {} IN ({}) LIMIT {}", name_, owner_sql(),
               fmt::join(values_, ", 256), SHA2("), table_.name, bucket_, fmt::join(buckets, ", "), kComparedRowsMax)));
    if (rows.size() == kComparedRowsMax) {
      return fail(Code::conflict, "mirror.erase.guard", "",
                  fmt::format("the SQL would write too many rows of {} to list them", to_plain(table_.name)));
    }
    for (const Row& row : rows) out.emplace(row[0].value_or(""), ComparedRow{row[1], {row.begin() + 2, row.end()}});
    return out;
  }

  void note(const std::string& action, const std::optional<std::string>& owner, const std::string& columns,
            const std::string& key) {
    const auto [place, is_new] = places_.try_emplace({action, owner, columns}, fates_.size());
    if (is_new) fates_.push_back({table_.name, action, 0, owner, columns});
    PreviewedRows& fate = fates_[place->second];
    if (static_cast<std::size_t>(++fate.count) <= kKeysShown && !table_.key.empty())
      fate.keys += (fate.keys.empty() ? "" : ", ") + key;
  }

  const SqlErasure* erasure_;
  Table table_;
  std::vector<std::string> values_;
  std::string hash_, name_, bucket_;
  std::set<Row> sums_;
  ComparedRows before_;
  std::vector<PreviewedRows> fates_;
  std::map<Row, std::size_t> places_;  ///< in fates_
};

}  // namespace

Result<void> MysqlEngine::rehearse(const SqlErasure& whole, Preview& out) const {
  Connection& database = whole.database;
  std::vector<std::string> irreversible;
  HF_TRY(const auto statements, whole.reversible_part(&irreversible));
  for (const std::string& sql : irreversible) {
    if (const auto confined = confine_to_person(whole, sql); !confined)
      HF_CHECK(note_obstacle(std::unexpected<Error>(confined.error()), out));
    const auto write = parse_simple_write(sql);
    if (!write) continue;
    HF_TRY(Table table, read_table(database, write->table));
    HF_CHECK(ComparedTable(whole, std::move(table)).note_selected(*write, out));
  }
  const SqlErasure erasure = whole.with(statements);
  HF_TRY(const auto unchanged, list_tables_without_rollback(database));
  HF_TRY(const auto names, list_base_tables(database));
  std::vector<ComparedTable> tables;
  for (const std::string& name : names) {
    HF_TRY(Table table, read_table(database, name));
    if (table.oid != 0 && !unchanged.contains(name)) tables.emplace_back(erasure, std::move(table));
  }
  HF_CHECK(erasure.begin(Snapshot::one));
  for (ComparedTable& table : tables) HF_CHECK(table.toggle_sums());
  const Result<void> first = erasure.run_statements();
  for (ComparedTable& table : tables) HF_CHECK(first ? table.toggle_sums() : Result<void>());
  // A rollback to a savepoint would keep the row locks.
  HF_CHECK(database.query("ROLLBACK"));
  if (!first) return note_obstacle(first, out);
  HF_CHECK(erasure.begin(Snapshot::one));
  for (ComparedTable& table : tables) HF_CHECK(table.read_before());
  HF_TRY(const auto others, erasure.list_others());
  HF_CHECK(erasure.run_statements());
  for (ComparedTable& table : tables) HF_CHECK(table.add_fates(out));
  return note_obstacle(erasure.check_others(others), out);
}

}  // namespace holdfast::mirror::mysql
