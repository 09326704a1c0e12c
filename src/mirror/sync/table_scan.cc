// The parts of TableSync that read a whole table: copies, their resumption, and polls.
#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "mirror/sync/identities.h"
#include "mirror/sync/table_sync.h"

namespace holdfast::mirror {
namespace {

constexpr std::int64_t kRowsPerCheck = 4096;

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
  state_.run("DELETE FROM joined_rows WHERE collection = ?", {source_.tag()});
  state_.run("UPDATE removals SET row = NULL WHERE collection = ?", {source_.tag()});
}

/// An interrupted copy has a mark as its basis, so whatever demands a new copy also prevents its resumption.
bool TableSync::can_resume() {
  const State::Value until = state_.setting("copied until");
  return !until.is_null && state_.value("SELECT basis FROM copies WHERE collection = ?", {source_.tag()}).number ==
                               state_.hash(until.text + "\n" + source_.basis());
}

/// It needs no snapshot, because the stream delivers every row that changes meanwhile.
Result<void> TableSync::scan_followed(const Check& check, std::int64_t& count) {
  const auto note = [this](const std::string& id) {
    if (!is_first_copy_) state_.run("INSERT OR IGNORE INTO seen VALUES (?)", {id});
  };
  std::optional<std::string> last;
  if (can_resume()) last = state_.setting("copied until").text;
  // A sort would write the whole table to the database's disk.
  HF_CHECK(reader_.run_script("SET enable_sort = off"));
  Result<void> outcome = read(source_.in_key_order(last), [&](const std::string& id) -> Result<bool> {
    if (++count % kRowsPerCheck == 0) HF_CHECK(check(count, false));
    note(id);
    return std::exchange(last, id) != id;
  });
  if (is_interrupted(outcome) && last) {
    state_.set("copied until", *last);
    state_.run("UPDATE copies SET basis = ? WHERE collection = ?",
               {state_.hash(*last + "\n" + source_.basis()), source_.tag()});
    HF_CHECK(state_.commit());
  }
  if (outcome || is_bad_value(outcome)) HF_CHECK(reader_.run_script("RESET enable_sort"));
  if (!is_bad_value(outcome)) return outcome;
  return source_.read_ids(reader_, {}, [&](const std::string& id) {
    note(id);
    read_later(id);
  });
}

Result<void> TableSync::scan_polled(const Check& check, std::int64_t& count) {
  const OnSeen on_seen = [&](const std::string& id) -> Result<bool> {
    if (++count % kRowsPerCheck == 0) HF_CHECK(check(count, false));
    return is_first_copy_ || state_.run("INSERT OR IGNORE INTO seen VALUES (?)", {id}) > 0;
  };
  const auto read_all = [&]() -> Result<void> {
    for (const Selection& part : source_.all_rows(failing_)) HF_CHECK(read(part, on_seen));
    return {};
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

Result<void> TableSync::scan(bool is_copy, const Check& check) {
  const State::Value last = state_.value("SELECT last_basis FROM copies WHERE collection = ?", {source_.tag()});
  begin(!is_copy ? Cause::poll : last.number == state_.hash(source_.basis()) ? Cause::copy : Cause::new_copy);
  if (!can_resume()) {
    state_.set("copied until", {});
    state_.run("DELETE FROM seen");
    is_first_copy_ = state_.value("SELECT 1 FROM rows WHERE collection = ? LIMIT 1", {source_.tag()}).is_null;
    state_.set("scan began empty", std::int64_t{is_first_copy_});
  }
  std::int64_t count = 0;
  HF_CHECK(source_.is_polled() ? scan_polled(check, count) : scan_followed(check, count));
  HF_CHECK(check(count, true));
  if (state_.setting("scan began empty").number == 0) drop_unseen();
  state_.run("DELETE FROM seen");
  state_.set("copied until", {});
  return {};
}

/// A line for the mapping and the columns, and one for each partition.
std::string TableSync::layout() const {
  std::string out = fmt::format("{}\n", state_.hash(source_.basis(false)));
  for (const Table* const table : source_.tables()) out += table->partitions;
  return out;
}

void TableSync::note_copied() {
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
