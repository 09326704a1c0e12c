#include "workload/filter/listing.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

namespace holdfast::workload {
namespace {

constexpr std::size_t kPathBlockBytes = 256U << 10, kSharedPieceBytes = 32U << 10, kEntryOverheadBytes = 512;

template <class Number>
bool take_number(ByteView& text, Number& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return error == std::errc();
}

/// `find` prints ten digits after the point, and `date` nine.
bool take_time(ByteView& text, std::int64_t& out_ns) {
  constexpr std::int64_t kSecondsMax = 9'000'000'000;
  std::int64_t seconds = 0, fraction = 0;
  if (!take_number(text, seconds)) return false;
  ByteView digits = text.substr(0, 9);
  if (!take_number(digits, out_ns)) return false;
  out_ns += std::clamp(seconds, -kSecondsMax, kSecondsMax) * 1'000'000'000;
  return take_number(text, fraction);
}

}  // namespace

void Listing::add(ByteView bytes) {
  for (std::size_t end = bytes.find('\0'); end != ByteView::npos; end = bytes.find('\0')) {
    add_record(partial_.append(bytes.substr(0, end)));
    partial_.clear();
    bytes.remove_prefix(end + 1);
  }
  partial_ += bytes;
}

void Listing::add_record(ByteView record) {
  if (began_ns == 0 || record.size() < 2) {
    if (began_ns != 0 || !take_time(record, began_ns)) is_malformed_ = true;
    return;
  }
  ListedEntry& entry = entries.emplace_back();
  entry.type = record.front();
  record.remove_prefix(2);
  std::uint64_t links = 0;
  if (!take_number(record, links) || !take_number(record, entry.inode) || !take_number(record, entry.size) ||
      !take_time(record, entry.modified_ns) || !take_time(record, entry.changed_ns) || !record.starts_with('.'))
    is_malformed_ = true;
  entry.has_links = links > 1 && !entry.is_folder();
  if (entry.type != 'f') entry.size = 0;
  if (paths_.empty() || paths_.back().capacity() - paths_.back().size() < record.size())
    paths_.emplace_back().reserve(std::max(kPathBlockBytes, record.size()));
  const std::size_t at = paths_.back().size();
  entry.path = ByteView(paths_.back().append(record)).substr(at);
}

bool Listing::finish() {
  std::ranges::sort(entries, {}, &ListedEntry::path);
  // A folder can list a name twice while it is replaced.
  entries.erase(std::ranges::unique(entries, {}, &ListedEntry::path).begin(), entries.end());
  return !is_malformed_ && partial_.empty() && find(".") != nullptr;
}

const ListedEntry* Listing::find(std::string_view path) const {
  const auto found = std::ranges::lower_bound(entries, path, {}, &ListedEntry::path);
  return found != entries.end() && found->path == path ? &*found : nullptr;
}

bool Listing::any_with(std::string_view prefix, const std::function<bool(const ListedEntry&)>& test) const {
  for (auto each = std::ranges::lower_bound(entries, prefix, {}, &ListedEntry::path);
       each != entries.end() && each->path.starts_with(prefix); ++each) {
    if (test(*each)) return true;
  }
  return false;
}

bool Listing::is_same(const Listing& other) const {
  return std::ranges::equal(entries, other.entries, [](const ListedEntry& a, const ListedEntry& b) {
    return !a.is_unread && a.path == b.path && a.is_same(b);
  });
}

std::vector<ListedEntry*> Listing::archive_order() {
  std::map<std::uint64_t, std::vector<ListedEntry*>> linked;
  for (ListedEntry& each : entries) {
    if (each.has_links) linked[each.inode].push_back(&each);
  }
  std::vector<ListedEntry*> out;
  out.reserve(entries.size());
  for (ListedEntry& each : entries) {
    if (each.has_links) std::ranges::copy(std::exchange(linked[each.inode], {}), std::back_inserter(out));
    if (!each.has_links && !each.is_folder()) out.push_back(&each);
  }
  for (ListedEntry& each : entries) {
    if (each.is_folder()) out.push_back(&each);
  }
  return out;
}

bool is_cut_between(const ListedEntry& last, const ListedEntry& next) {
  if (last.has_links && next.has_links && last.inode == next.inode) return false;
  return last.is_folder() != next.is_folder() || last.size >= kSharedPieceBytes ||
         std::hash<std::string_view>()(next.path) % kSharedPieceBytes < next.size + kEntryOverheadBytes;
}

FoundDatabase find_database(const Listing& listing, const std::function<bool(const ListedEntry&)>& is_in_use) {
  // The end of a path that reveals a database, and how the files that it writes begin, in the same folder.
  struct Sign {
    std::string_view ending, written, kind;
  };
  static constexpr Sign kSigns[] = {{"/global/pg_control", "/global/", "PostgreSQL"},
                                    {"/global/pg_control", "/pg_wal/", "PostgreSQL"},
                                    {"/ibdata1", "/ib", "MySQL or MariaDB"},
                                    {"/ibdata1", "/#innodb", "MySQL or MariaDB"},
                                    {"/aria_log_control", "/aria_log", "MySQL or MariaDB"},
                                    {"/WiredTiger.turtle", "/WiredTiger", "MongoDB"},
                                    {"/mongod.lock", "/mongod.lock", "MongoDB"},
                                    {"/CURRENT", "/LOCK", "LevelDB or RocksDB"},
                                    {"/CURRENT", "/00", "LevelDB or RocksDB"}};
  for (const ListedEntry& each : listing.entries) {
    if (each.type != 'f') continue;
    const auto ends_in = [&each](std::initializer_list<std::string_view> endings) {
      return std::ranges::any_of(endings, [&each](std::string_view ending) { return each.path.ends_with(ending); });
    };
    for (const auto& [ending, written, kind] : kSigns) {
      if (each.path.ends_with(ending) &&
          listing.any_with(Bytes(each.path.substr(0, each.path.size() - ending.size())).append(written), is_in_use))
        return {kind, std::string(each.path)};
    }
    const bool is_journal =
        ends_in({"-wal", "-shm", "-journal"}) && listing.find(each.path.substr(0, each.path.rfind('-'))) != nullptr;
    if ((is_journal || ends_in({".db", ".db3", ".sqlite", ".sqlite3"})) && is_in_use(each))
      return {"SQLite", std::string(each.path)};
  }
  return {};
}

}  // namespace holdfast::workload
