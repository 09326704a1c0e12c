#include "mirror/sync/table_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_set>

#include "mirror/state/checksums.h"

namespace holdfast::mirror {
namespace {

/// A range takes about a second at most. Its size is bounded too, because rows can suddenly become slow.
constexpr std::size_t kRangeRowsMin = 16, kRangeRowsMax = 4096;
constexpr std::chrono::milliseconds kRangeTime{1000};
/// A range of the listing evaluates no field, so it can be this many times larger.
constexpr std::size_t kListingFactor = 32;
constexpr std::size_t kRangesPerBatch = 16, kQueueEntryBytes = 4096;
/// With fewer people, each request has many rows of each person in any order.
constexpr std::int64_t kGroups = 4096;

std::string cursor_setting(const RowSource& source) { return fmt::format("copy {}", source.tag()); }

/// A running copy has this as its basis, so whatever demands a new copy also prevents its resumption.
std::int64_t running_mark(const State& state, const RowSource& source) {
  return state.hash("copying\n" + source.basis());
}

}  // namespace

TableCopy::TableCopy(TableSync& table)
    : table_(table), state_(table.state_), source_(table.source_), range_rows_(kRangeRowsMin) {
  const std::string cursor = state_.setting(cursor_setting(source_)).text;
  if (!cursor.empty()) phase_ = static_cast<Phase>(cursor.front());
  if (cursor.size() > 1) last_ = cursor.substr(2);
}

bool TableCopy::can_resume() const {
  return state_.value("SELECT basis FROM copies WHERE collection = ?", {source_.tag()}).number ==
         running_mark(state_, source_);
}

void TableCopy::restart() {
  state_.run("UPDATE copies SET basis = ? WHERE collection = ?", {running_mark(state_, source_), source_.tag()});
  state_.run("DELETE FROM copy_queue WHERE collection = ?", {source_.tag()});
  batch_.clear();
  batch_entries_.clear();
  enter(Phase::sweep);
  save_cursor();
}

void TableCopy::enter(Phase phase) {
  phase_ = phase;
  last_.reset();
  range_rows_ = kRangeRowsMin;
}

void TableCopy::save_cursor() {
  state_.set(cursor_setting(source_), static_cast<char>(phase_) + (last_ ? " " + *last_ : ""));
}

/// The server rewrites a person's records once for each request, so rows that will be sent should travel by person.
bool TableCopy::should_group() const {
  const bool sends_rows =
      table_.copy_cause() == TableSync::Cause::new_copy ||
      !state_
           .value("SELECT 1 FROM (SELECT hash FROM rows WHERE collection = ? LIMIT 1000) WHERE hash = ?",
                  {source_.tag(), kStale})
           .is_null;
  return sends_rows && source_.collection().key &&
         !state_.value("SELECT 1 FROM people LIMIT 1 OFFSET ?", {kGroups}).is_null;
}

Result<void> TableCopy::drop_absent(std::vector<std::string> ids, const TableSync::ScanHooks& hooks) {
  std::unordered_set<std::string> present;
  const Result<void> read = source_.read_keys(table_.reader_, source_.by_rows(0, ids), false,
                                              [&](std::string id, std::string_view) { present.insert(std::move(id)); });
  // The ids do not fit a key whose type has changed. The next phase claims the records that still have a row.
  if (!is_bad_value(read)) HF_CHECK(read);
  std::erase_if(ids, [&](const std::string& id) { return present.contains(id); });
  if (!ids.empty()) HF_CHECK(hooks.check_table());
  for (const std::string& id : ids) table_.drop_missing(id);
  return {};
}

/// A stream reports the rows that have gone since the sweep. A poll would, but it must not vouch for these.
Result<void> TableCopy::drop_distrusted(const TableSync::ScanHooks& hooks) {
  Checksums checksums(state_, source_.tag());
  for (auto entries = checksums.take_distrusted(); !entries.empty(); entries = checksums.take_distrusted()) {
    std::vector<std::string> ids;
    for (const Checksums::Entry& entry : entries) {
      if (entry.id) ids.push_back(*entry.id);
    }
    table_.begin(table_.copy_cause());
    HF_CHECK(drop_absent(std::move(ids), hooks));
  }
  return {};
}

Result<void> TableCopy::sweep(const TableSync::ScanHooks& hooks) {
  auto ids = state_.texts("SELECT row FROM rows WHERE collection = ? AND row >= ? ORDER BY row LIMIT ?",
                          {source_.tag(), last_.value_or(""), static_cast<std::int64_t>(range_rows_)});
  const bool is_last = ids.size() < range_rows_;
  std::optional<std::string> reached = is_last ? std::nullopt : std::optional(ids.back());
  HF_CHECK(drop_absent(std::move(ids), hooks));
  last_ = std::move(reached);
  if (is_last) enter(should_group() ? Phase::listing : Phase::by_key);
  return {};
}

Result<void> TableCopy::read_by_key() {
  const Selection range = source_.in_key_order(last_, range_rows_);
  std::size_t count = 0;
  HF_CHECK(engine_of(table_.reader_).prefer_key_index(table_.reader_, true));
  Result<void> outcome = table_.read(range, [&](const std::string& id) {
    ++count;
    return std::exchange(last_, id) != id;
  });
  if (is_bad_value(outcome)) {
    std::vector<std::string> ids;
    HF_CHECK(source_.read_keys(table_.reader_, range, false,
                               [&](std::string id, std::string_view) { ids.push_back(std::move(id)); }));
    outcome = table_.read_rows(ids, nullptr);
    count = ids.size();
    if (outcome && !ids.empty()) last_ = ids.back();
  }
  HF_CHECK(outcome);
  HF_CHECK(engine_of(table_.reader_).prefer_key_index(table_.reader_, false));
  rows_read_ += static_cast<std::int64_t>(count);
  if (count < range_rows_) enter(Phase::done);
  return {};
}

/// The order comes from the state, so it needs no index on the subject, and works for a subject behind a join.
Result<void> TableCopy::list() {
  if (group_bounds_.empty()) {
    const std::int64_t step = 1 + state_.value("SELECT count(*) FROM people").number / kGroups;
    for (State::Value bound{"", 0, false}; !bound.is_null;) {
      group_bounds_.push_back(bound.text);
      bound = state_.value("SELECT subject FROM people WHERE subject >= ? ORDER BY subject LIMIT 1 OFFSET ?",
                           {group_bounds_.back(), step});
    }
  }
  std::vector<std::vector<std::string>> groups(group_bounds_.size() + 1);
  std::optional<std::string> reached;
  std::size_t count = 0;
  const auto add = [&](std::string id, std::string_view subject) {
    ++count;
    if (reached == id) return;  // A join repeats the row.
    const auto bound = std::upper_bound(group_bounds_.begin(), group_bounds_.end(), subject);
    auto& entries = groups[static_cast<std::size_t>(bound - group_bounds_.begin())];
    if (entries.empty() || entries.back().size() >= kQueueEntryBytes) entries.emplace_back();
    entries.back().append(id) += '\n';
    reached = std::move(id);
  };
  const Selection range = source_.in_key_order(last_, range_rows_ * kListingFactor);
  HF_CHECK(engine_of(table_.reader_).prefer_key_index(table_.reader_, true));
  Result<void> outcome = source_.read_keys(table_.reader_, range, true, add);
  if (is_bad_value(outcome)) {
    std::ranges::fill(groups, std::vector<std::string>());
    reached.reset();
    count = 0;
    outcome = source_.read_keys(table_.reader_, range, false, add);
  }
  HF_CHECK(outcome);
  HF_CHECK(engine_of(table_.reader_).prefer_key_index(table_.reader_, false));
  for (std::size_t group = 0; group < groups.size(); ++group) {
    for (const std::string& ids : groups[group])
      state_.run("INSERT INTO copy_queue VALUES (?, ?, ?)", {source_.tag(), static_cast<std::int64_t>(group), ids});
  }
  last_ = std::move(reached);
  if (count < range_rows_ * kListingFactor) enter(Phase::by_person);
  return {};
}

/// A batch fits into one request. Its rows are read in the state's order.
void TableCopy::take_batch() {
  const std::size_t rows_max = std::min(range_rows_ * kRangesPerBatch, table_.outbox_.rows_per_chunk());
  for (const State::Row& entry :
       state_.rows("SELECT rowid FROM copy_queue WHERE collection = ? ORDER BY people LIMIT 16384", {source_.tag()})) {
    if (batch_.size() >= rows_max) break;
    batch_entries_.push_back(entry[0].number);
    const std::string ids = state_.value("SELECT ids FROM copy_queue WHERE rowid = ?", {entry[0].number}).text;
    for (std::string_view rest = ids; !rest.empty(); rest.remove_prefix(rest.find('\n') + 1))
      batch_.emplace_back(rest.substr(0, rest.find('\n')));
  }
  std::sort(batch_.rbegin(), batch_.rend());
}

Result<void> TableCopy::read_by_person() {
  if (batch_.empty()) take_batch();
  if (batch_.empty()) {
    enter(Phase::done);
    return {};
  }
  const std::size_t count = std::min(range_rows_, batch_.size());
  HF_CHECK(table_.read_rows(std::span(batch_).last(count), nullptr));
  batch_.resize(batch_.size() - count);
  rows_read_ += static_cast<std::int64_t>(count);
  if (!batch_.empty()) return {};
  for (const std::int64_t entry : std::exchange(batch_entries_, {}))
    state_.run("DELETE FROM copy_queue WHERE rowid = ?", {entry});
  return table_.outbox_.flush();
}

Result<void> TableCopy::read_range(const TableSync::ScanHooks& hooks) {
  table_.begin(table_.copy_cause());
  switch (phase_) {
    case Phase::sweep:
      return sweep(hooks);
    case Phase::by_key:
      return read_by_key();
    case Phase::listing:
      return list();
    case Phase::by_person:
      return read_by_person();
    case Phase::done:
      break;
  }
  return {};
}

Result<std::int64_t> TableCopy::run(const TableSync::ScanHooks& hooks) {
  while (true) {
    if (!can_resume()) restart();
    const auto begun = std::chrono::steady_clock::now();
    const Result<void> outcome = read_range(hooks);
    const auto took = std::chrono::steady_clock::now() - begun;
    save_cursor();
    if (is_interrupted(outcome)) {
      HF_CHECK(table_.outbox_.finish());
      HF_CHECK(state_.commit());
    }
    HF_CHECK(outcome);
    if (phase_ == Phase::done) break;
    if (took > kRangeTime) range_rows_ = std::max(range_rows_ / 2, kRangeRowsMin);
    if (took < kRangeTime / 4) range_rows_ = std::min(range_rows_ * 4, kRangeRowsMax);
    HF_CHECK(hooks.on_progress(rows_read_));
  }
  HF_CHECK(table_.outbox_.finish());
  HF_CHECK(drop_distrusted(hooks));
  HF_CHECK(hooks.check_table());
  return rows_read_;
}

Result<void> TableCopy::run_ahead(std::span<const std::string> ids) {
  const TableSync::Cause cause = table_.cause_, of_copy = table_.copy_cause();
  const bool is_first = state_.value("SELECT last_basis FROM copies WHERE collection = ?", {source_.tag()}).is_null;
  if (is_first || (of_copy == TableSync::Cause::copy && !source_.mapping().is_people)) return {};
  Selection rows = source_.by_rows(0, ids);
  if (phase_ == Phase::by_key && can_resume()) source_.restrict_to_after(last_, rows);
  table_.begin(of_copy);
  std::unordered_set<std::string> seen;
  const Result<void> outcome = table_.read(rows, [&](const std::string& id) { return seen.insert(id).second; });
  if (!is_bad_value(outcome)) HF_CHECK(outcome);
  HF_CHECK(table_.outbox_.finish());
  table_.begin(cause);
  return {};
}

}  // namespace holdfast::mirror
