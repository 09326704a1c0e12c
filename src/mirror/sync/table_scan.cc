// The parts of TableSync that read a whole table: polls, and what surrounds a copy (table_copy.h).
#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <unordered_set>

#include "mirror/state/checksums.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/table_sync.h"

namespace holdfast::mirror {
namespace {

constexpr std::int64_t kRowsPerCheck = 64;

std::set<std::string> lines_of(const std::string& text) {
  std::set<std::string> out;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) out.insert(line);
  return out;
}

}  // namespace

void TableSync::drop_unseen() {
  for (std::string from;;) {
    const auto ids = state_.texts(
        "SELECT row FROM rows WHERE collection = ? AND row >= ? AND row NOT IN seen ORDER BY row LIMIT 8192",
        {source_.tag(), from});
    if (ids.empty()) break;
    for (const std::string& id : ids) drop(id);
    from = ids.back();
  }
  state_.run("DELETE FROM retries WHERE collection = ? AND row NOT IN seen", {source_.tag()});
}

void TableSync::forget_rows() {
  begin(Cause::copy);
  state_.run("DELETE FROM seen");
  drop_unseen();
  Checksums(state_, source_.tag()).clear();
  state_.run("DELETE FROM joined_rows WHERE collection = ?", {source_.tag()});
  if (state_.run("DELETE FROM former_rows WHERE collection = ?", {source_.tag()}) > 0)
    state_.set("rows known since", now());
  state_.run("UPDATE removals SET row = NULL WHERE collection = ?", {source_.tag()});
}

TableSync::Cause TableSync::copy_cause() const {
  const State::Value last = state_.value("SELECT last_basis FROM copies WHERE collection = ?", {source_.tag()});
  return last.number == state_.hash(source_.basis()) ? Cause::copy : Cause::new_copy;
}

Result<void> TableSync::copy_people(std::span<const std::string> subjects) {
  begin(is_copy_due_ ? copy_cause() : Cause::retry);
  const Selection theirs = source_.by_subjects(subjects);
  std::unordered_set<std::string> seen;
  Result<void> outcome = read(theirs, [&](const std::string& id) { return seen.insert(id).second; });
  if (is_bad_value(outcome) && subjects.size() > 1) {
    HF_CHECK(copy_people(subjects.first(subjects.size() / 2)));
    return copy_people(subjects.subspan(subjects.size() / 2));
  }
  if (is_bad_value(outcome) && !source_.is_polled()) {
    std::vector<std::string> ids;
    outcome = source_.read_ids(reader_, theirs, [&](const std::string& id) { ids.push_back(id); });
    if (outcome) outcome = read_rows(ids, nullptr);
  }
  // The inspection reports what still cannot be read.
  return outcome || is_bad_value(outcome) ? outbox_.finish() : outcome;
}

Result<void> TableSync::read_polled(Connection& connection, const ScanHooks& hooks, std::int64_t& count) {
  const Cause cause = cause_;
  const OnSeen on_seen = [&](const std::string& id) -> Result<bool> {
    if (++count % kRowsPerCheck == 0) {
      HF_CHECK(hooks.on_progress(count));
      begin(cause);
    }
    return state_.run("INSERT OR IGNORE INTO seen VALUES (?)", {id}) > 0;
  };
  const auto read_all = [&]() -> Result<void> {
    for (const Selection& part : source_.all_rows(failing_)) HF_CHECK(read(part, on_seen, &connection));
    return outbox_.finish();
  };
  for (const auto& [hash, why] : std::exchange(failing_, {}))
    HF_CHECK(source_.find_failing(reader_, failing_, hash, hash));
  if (Result<void> outcome = read_all(); !is_bad_value(outcome) || failing_.size() >= kFailingRowsMax) return outcome;
  failing_.clear();
  HF_CHECK(source_.find_failing(reader_, failing_));
  begin(cause_);
  state_.run("DELETE FROM seen");
  count = 0;
  return read_all();
}

Result<void> TableSync::identify() {
  Result<void> outcome = source_.read(reader_, {}, [this](SourceRow& row) {
    if (row.is_live) Identities(state_).recognise(source_, row);
    return Result<void>();
  });
  return is_bad_value(outcome) ? Result<void>() : outcome;  // The copy recognises the others.
}

Result<std::int64_t> TableSync::poll(Connection& connection, const ScanHooks& hooks) {
  const bool is_copy = state_.value("SELECT basis FROM copies WHERE collection = ?", {source_.tag()}).is_null;
  begin(is_copy ? copy_cause() : Cause::poll);
  state_.run("DELETE FROM seen");
  std::int64_t count = 0;
  const Result<void> outcome = read_polled(connection, hooks, count);
  // If it has failed, the next poll is the copy.
  is_copy_due_ = false;
  HF_CHECK(outcome);
  HF_CHECK(hooks.check_table());
  drop_unseen();
  state_.run("DELETE FROM seen");
  former_.end_poll();
  return count;
}

/// A line for the mapping and the columns, and one for each partition.
std::string TableSync::layout() const {
  std::string out = fmt::format("{}\n", state_.hash(source_.basis(false)));
  for (const Table* const table : source_.tables()) out += table->partitions;
  return out;
}

/// The hash of the mapping's terms that decide whose a row is, and whether it counts.
std::int64_t TableSync::rules() const {
  const CollectionMapping& mapped = source_.mapping();
  std::string text = fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}", mapped.table, mapped.id_prefix, mapped.subject,
                                 mapped.key, mapped.where, mapped.deleted_when, mapped.anonymised_when);
  for (const Join& join : mapped.joins) text += join.table + join.on;
  return state_.hash(text);
}

void TableSync::note_copied() {
  state_.set(fmt::format("rules {}", source_.tag()), rules());
  is_copy_due_ = false;
  if (state_.value("SELECT last_basis FROM copies WHERE collection = ?", {source_.tag()}).is_null)
    state_.set("rows known since", now());
  state_.run("UPDATE copies SET basis = ?1, last_basis = ?1 WHERE collection = ?2",
             {state_.hash(source_.basis()), source_.tag()});
  state_.set(fmt::format("layout {}", source_.tag()), layout());
}

/// No event reports the rows that a table has when it is attached.
Result<bool> TableSync::adopt_new_partitions() {
  const auto known = lines_of(state_.setting(fmt::format("layout {}", source_.tag())).text);
  if (source_.is_polled() || known.empty() || !std::ranges::includes(lines_of(layout()), known) ||
      state_.value("SELECT 1 FROM copies WHERE collection = ? AND basis = last_basis", {source_.tag()}).is_null)
    return false;
  for (std::size_t table = 0; table < source_.tables().size(); ++table) {
    for (const std::string& line : lines_of(source_.tables()[table]->partitions)) {
      if (known.contains(line)) continue;
      const Result<void> queued = source_.read_partition_ids(reader_, table, line.substr(0, line.find(' ')),
                                                             [this](const std::string& id) { read_later(id); });
      if (is_interrupted(queued)) HF_CHECK(queued);
      if (!queued) return false;
    }
  }
  return true;
}

}  // namespace holdfast::mirror
