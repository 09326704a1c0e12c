#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <vector>

#include "cli/postgres/row_converter.h"
#include "cli/postgres/sync_state.h"
#include "cli/table/chunks.h"

namespace holdfast::cli::postgres {

/// What became of the rows whose subject the server does not have.
struct AbsentRows {
  std::uint64_t erased = 0;
  std::vector<RowProblem> rejected;
};

/// One run of an import: it puts the changed rows of a source into chunks, and records the server's answers. One
/// thread calls read() while others call confirm().
class Sync {
 public:
  Sync(Source source, RowConverter converter, SyncState state, bool is_keyed)
      : source_(std::move(source)), converter_(std::move(converter)), is_keyed_(is_keyed), state_(std::move(state)) {}

  /// As read_csv_chunks. An error in the middle is in `broken`.
  Result<ReadSummary> read(const std::function<bool(Chunk&&)>& take);
  /// The lines are those of the server's answer to `chunk`. All other rows of the chunk are stored.
  Result<AbsentRows> confirm(const Chunk& chunk, std::span<const std::uint64_t> rejected_lines,
                             std::span<const std::uint64_t> absent_lines);
  /// Drops what confirm() would need for this chunk.
  void forget(const Chunk& chunk);
  /// As SyncState::finish.
  Result<std::uint64_t> finish();

 private:
  struct OpenChunk {
    Chunk chunk;
    std::vector<SentRow> sent;
  };
  Result<void> add_row(std::span<const Cell> cells, std::uint64_t ctid);
  /// False when the receiver wants no more.
  Result<bool> flush(const std::function<bool(Chunk&&)>& take);
  std::vector<SentRow> take_sent(const Chunk& chunk);

  // The reading thread's own:
  Source source_;
  RowConverter converter_;
  const bool is_keyed_;
  OpenChunk creating_, only_held_;
  std::string line_;
  std::uint64_t rows_ = 0, chunks_ = 0;

  std::mutex mutex_;  ///< guards the members below
  SyncState state_;
  std::map<std::uint64_t, std::vector<SentRow>> in_flight_;  ///< by the chunk's number
};

}  // namespace holdfast::cli::postgres
