// A volume's files at one time, as `find` lists them.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace holdfast::workload {

/// Prints the time, and then what Listing::add reads. The time comes from the machine that has the files.
inline constexpr const char* kListScript = R"sh(printf '%s\0' "$(date +%s.%N)"
[ -z "$0" ] || sync -f .
export LC_ALL=C
exec find . -ignore_readdir_race -path ./lost+found -prune -o ! -type s -printf '%y %n %i %s %T@ %C@ %p\0')sh";

struct ListedEntry {
  std::string_view path;  ///< "." or "./NAME"
  std::uint64_t inode = 0, size = 0;
  std::int64_t modified_ns = 0, changed_ns = 0;
  char type = 0;
  bool has_links = false;
  bool is_unread = false;  ///< The archive lacks it, because it was gone or had become something else.

  bool is_folder() const { return type == 'd'; }
  /// No program can set `changed_ns`, which also covers the owner and the mode.
  bool is_same(const ListedEntry& other) const {
    return type == other.type && inode == other.inode && size == other.size && modified_ns == other.modified_ns &&
           changed_ns == other.changed_ns;
  }
};

class Listing {
 public:
  Listing() = default;
  Listing(Listing&&) noexcept = default;
  Listing& operator=(Listing&&) noexcept = default;

  void add(ByteView bytes);
  /// Returns false if the output was malformed or cut short.
  bool finish();
  /// Null if it is not listed.
  const ListedEntry* find(std::string_view path) const;
  /// True if `test` holds for an entry whose path begins with `prefix`.
  bool any_with(std::string_view prefix, const std::function<bool(const ListedEntry&)>& test) const;
  bool is_same(const Listing& other) const;
  /// The order of the archive. The names of one file are together, so that tar links them. Folders come last, so
  /// that they get their times after their files are extracted.
  std::vector<ListedEntry*> archive_order();

  std::int64_t began_ns = 0;
  std::deque<ListedEntry> entries;  ///< by path

 private:
  void add_record(ByteView record);

  std::deque<Bytes> paths_;
  Bytes partial_;
  bool is_malformed_ = false;
};

/// True if the entries are stored in different pieces. Small ones share a piece of about 32 KiB, and a change moves no
/// other cut.
bool is_cut_between(const ListedEntry& last, const ListedEntry& next);

struct FoundDatabase {
  std::string_view kind;  ///< empty if there is none
  std::string file;       ///< The workload chose this text.
};
/// Finds a database by its files' names. A name alone never decides, or one upload would stop all snapshots.
FoundDatabase find_database(const Listing& listing, const std::function<bool(const ListedEntry&)>& is_in_use);

}  // namespace holdfast::workload
