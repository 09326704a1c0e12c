#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "importer/postgres/row_converter.h"
#include "importer/postgres/sync_state.h"
#include "importer/table/chunks.h"

namespace holdfast::importer::postgres {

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
  /// Use it only after the last confirm().
  SyncState& state() { return state_; }

 private:
  Result<void> add_row(std::span<const Cell> cells, std::uint64_t ctid);
  Result<bool> may_blank_references(std::span<const Cell> cells);
  /// False when the receiver wants no more.
  Result<bool> flush(const std::function<bool(Chunk&&)>& take);
  Result<void> warn_of_large_objects(std::vector<std::string>& warnings);

  // The reading thread's own:
  Source source_;
  RowConverter converter_;
  const bool is_keyed_;
  /// By Chunk::only_held, then by Chunk::blanks_erased. New people go first, because a changed row can reference them.
  std::array<Chunk, 4> open_;
  HiddenCharacters hidden_;
  std::string line_;
  std::uint64_t rows_ = 0, chunks_ = 0;

  std::mutex mutex_;  ///< guards state_
  SyncState state_;
};

}  // namespace holdfast::importer::postgres
