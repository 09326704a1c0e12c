// Finds the rows of one collection that differ from what the mirror has read. The database first sums the rows'
// checksums by bucket, and then lists the buckets whose sums differ from the state's. Each statement reads a short
// range of keys, so that it holds no lock for long.
#pragma once

#include "mirror/mysql/engine.h"
#include "mirror/source/change_feed.h"
#include "mirror/source/row_source.h"
#include "mirror/state/checksums.h"

namespace holdfast::mirror::mysql {

/// A row's bucket, and its hash. That covers the columns that the collection uses, in its table and the joined ones.
struct ChecksumSql {
  std::string bucket, hash;
};
ChecksumSql checksum_sql(const RowSource& source, const State& state);

class TablePoll {
 public:
  TablePoll(Connection& database, State& state, const RowSource& source)
      : database_(database), source_(source), checksums_(state, source.tag()), sql_(checksum_sql(source, state)) {}

  /// Runs a statement or two. It holds changes back until it is done or has many, because a row that has replaced
  /// another must arrive with that one's deletion.
  Result<ChangedRows> step();
  /// Call it when the last step's changes are applied.
  void finish_step();
  bool is_done() const { return phase_ == Phase::done; }
  const RowSource& source() const { return source_; }

 private:
  enum class Phase : std::uint8_t { sums, rows, missing, done };
  struct Page {
    KeyRange range;
    std::int64_t first_bucket = INT64_MAX, last_bucket = -1;
  };

  Result<void> add_sums();
  void compare_sums();
  Result<void> compare_rows();
  void find_missing();
  const Table& table() const { return *source_.tables().front(); }

  Connection& database_;
  const RowSource& source_;
  Checksums checksums_;
  ChecksumSql sql_;
  Phase phase_ = Phase::sums;
  std::size_t page_rows_ = 4096;  ///< follows the time that a page takes
  std::deque<Page> pages_;
  std::map<std::int64_t, BucketSum> sums_;
  std::set<std::int64_t> differing_;
  ChangedRows changed_;
  std::vector<Checksums::Entry> missing_;
};

}  // namespace holdfast::mirror::mysql
