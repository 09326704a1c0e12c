// The checksum of each row as the mirror last read it, for a database that must be polled (mysql/table_poll.h).
// The mirror reads rows at any time, so only its own reads can say what a poll must compare with.
#pragma once

#include <map>

#include "importer/sql/connection.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

/// The database computes both numbers.
struct Checksum {
  std::int64_t bucket = 0;
  std::int64_t hash = 0;  ///< of 60 bits
};

/// From the first two cells.
Checksum checksum_of(std::span<const importer::sql::Cell> cells);

struct BucketSum {
  std::uint64_t rows = 0, hashes = 0;  ///< the sum wraps
  bool operator==(const BucketSum&) const = default;
};

class Checksums {
 public:
  Checksums(State& state, std::int64_t collection) : state_(state), collection_(collection) {}

  /// Without `keeps_id`, a poll does not report the row's deletion.
  void note(const std::string& id, Checksum checksum, bool keeps_id = true);
  /// The mirror has found the row missing. Its checksum must not match, because the same row may come back.
  void note_dropped(const std::string& id);
  /// Begins a poll's comparison.
  std::map<std::int64_t, BucketSum> sums();

  void begin_search();
  /// Notes that the search has met this row. Returns true if the mirror has read it as it is.
  bool meet(const std::string& id, Checksum checksum);
  struct Entry {
    std::int64_t bucket = 0, name = 0;
    std::optional<std::string> id;
  };
  /// Some of the bucket's rows that the search has not met. Each is returned once.
  std::vector<Entry> take_unmet(std::int64_t bucket);
  /// Forgets such a row, unless the mirror has read it since.
  void forget(const Entry& entry);

  /// The table may have been replaced, so a row that it lacks was not necessarily deleted.
  void distrust();
  /// Some of the rows that no read has found since then. It forgets them.
  std::vector<Entry> take_distrusted();
  void clear();

 private:
  void invalidate_dropped();

  State& state_;
  std::int64_t collection_;
};

}  // namespace holdfast::mirror
