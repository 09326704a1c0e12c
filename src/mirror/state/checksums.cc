#include "mirror/state/checksums.h"

#include <charconv>

namespace holdfast::mirror {
namespace {

/// No row has a negative hash. A partial index has the second, so its query must spell it.
constexpr std::int64_t kUnmetHash = -1, kDistrustedHash = -2;

std::vector<Checksums::Entry> entries_of(const std::vector<State::Row>& rows) {
  std::vector<Checksums::Entry> out;
  out.reserve(rows.size());
  for (const State::Row& row : rows)
    out.push_back({row[0].number, row[1].number, row[2].is_null ? std::nullopt : std::optional(row[2].text)});
  return out;
}

}  // namespace

Checksum checksum_of(std::span<const importer::sql::Cell> cells) {
  Checksum out;
  std::from_chars(cells[0].text.begin(), cells[0].text.end(), out.bucket);
  std::from_chars(cells[1].text.begin(), cells[1].text.end(), out.hash);
  return out;
}

void Checksums::note(const std::string& id, Checksum checksum, bool keeps_id) {
  state_.run("REPLACE INTO checksums VALUES (?, ?, ?, ?, ?)",
             {collection_, checksum.bucket, state_.hash(id), checksum.hash, keeps_id ? id : State::Argument()});
}

void Checksums::note_dropped(const std::string& id) {
  state_.run("INSERT OR IGNORE INTO dropped_rows VALUES (?, ?)", {collection_, state_.hash(id)});
}

/// Only the database knows a row's bucket, so this needs a scan. One scan serves all rows since the last poll.
void Checksums::invalidate_dropped() {
  if (state_.value("SELECT 1 FROM dropped_rows WHERE collection = ? LIMIT 1", {collection_}).is_null) return;
  state_.run(
      "UPDATE checksums SET hash = ?2 WHERE collection = ?1 AND hash >= 0 "
      "AND name IN (SELECT name FROM dropped_rows WHERE collection = ?1)",
      {collection_, kUnmetHash});
  state_.run("DELETE FROM dropped_rows WHERE collection = ?", {collection_});
}

/// SQLite fails if a sum overflows, so it adds each half of the hashes.
std::map<std::int64_t, BucketSum> Checksums::sums() {
  invalidate_dropped();
  std::map<std::int64_t, BucketSum> out;
  for (const State::Row& row : state_.rows("SELECT bucket, count(*), sum(hash >> 30), sum(hash & 0x3FFFFFFF) "
                                           "FROM checksums WHERE collection = ? GROUP BY bucket",
                                           {collection_})) {
    const auto number = [&row](std::size_t at) { return static_cast<std::uint64_t>(row[at].number); };
    out[row[0].number] = {number(1), (number(2) << 30) + number(3)};
  }
  return out;
}

void Checksums::begin_search() { state_.run("DELETE FROM met_rows"); }

bool Checksums::meet(const std::string& id, Checksum checksum) {
  const std::int64_t name = state_.hash(id);
  state_.run("INSERT OR IGNORE INTO met_rows VALUES (?, ?)", {checksum.bucket, name});
  return !state_
              .value("SELECT 1 FROM checksums WHERE collection = ? AND bucket = ? AND name = ? AND hash = ?",
                     {collection_, checksum.bucket, name, checksum.hash})
              .is_null;
}

std::vector<Checksums::Entry> Checksums::take_unmet(std::int64_t bucket) {
  constexpr const char* kUnmet = R"(
    SELECT bucket, name, row FROM checksums c WHERE collection = ? AND bucket = ?
      AND NOT EXISTS (SELECT 1 FROM met_rows m WHERE m.bucket = c.bucket AND m.name = c.name) LIMIT 8192)";
  std::vector<Entry> out = entries_of(state_.rows(kUnmet, {collection_, bucket}));
  for (const Entry& entry : out) {
    state_.run("INSERT INTO met_rows VALUES (?, ?)", {bucket, entry.name});
    state_.run("UPDATE checksums SET hash = ? WHERE collection = ? AND bucket = ? AND name = ?",
               {kUnmetHash, collection_, bucket, entry.name});
  }
  return out;
}

void Checksums::forget(const Entry& entry) {
  state_.run("DELETE FROM checksums WHERE collection = ? AND bucket = ? AND name = ? AND hash < 0",
             {collection_, entry.bucket, entry.name});
}

void Checksums::distrust() {
  state_.run("UPDATE checksums SET hash = ? WHERE collection = ?", {kDistrustedHash, collection_});
}

std::vector<Checksums::Entry> Checksums::take_distrusted() {
  std::vector<Entry> out =
      entries_of(state_.rows("SELECT bucket, name, row FROM checksums INDEXED BY distrusted_checksums WHERE collection "
                             "= ? AND hash = -2 LIMIT 8192",
                             {collection_}));
  for (const Entry& entry : out) forget(entry);
  return out;
}

void Checksums::clear() {
  state_.run("DELETE FROM checksums WHERE collection = ?", {collection_});
  state_.run("DELETE FROM dropped_rows WHERE collection = ?", {collection_});
}

}  // namespace holdfast::mirror
