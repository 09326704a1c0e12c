#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "storage/store.h"

namespace holdfast::vault {

/// A resumable pass over all lockers of the records shelf that builds an index. Each step writes a batch of entries and
/// the cursor in one atomic change, so a restart, a failover or a restore continues with the next batch.
///
/// The owner must index every write from the moment it starts a run: the pass covers only what was there before.
/// One thread calls `step` at a time; any thread may read the progress.
class Migration {
 public:
  /// Adds one locker's entries to the change. It also gets the vault's own lockers.
  using Visit = std::function<Result<void>(const LockerId&, storage::LockerChange&)>;

  /// The index lies in the locker `home`, and the cursor in its item `cursor_item`.
  Migration(storage::Store& store, const LockerId& home, Bytes cursor_item)
      : store_(store), home_(home), cursor_item_(std::move(cursor_item)) {}

  /// Visits the next batch; false when no locker was left. `run` identifies the job: a cursor of another run is
  /// ignored. Use a new one whenever writes may have bypassed the index.
  Result<bool> step(ByteView run, const Visit& visit);
  /// The same for a visitor that takes the whole batch. What it writes itself is durable before the cursor moves.
  using VisitBatch = std::function<Result<void>(std::span<const LockerId>, storage::LockerChange&)>;
  Result<bool> step_batch(ByteView run, const VisitBatch& visit);
  /// Adds the removal of the cursor to the change that marks the index as complete.
  void finish(storage::LockerChange& change) const { change.deletes.push_back(cursor_item_); }
  /// Sets the progress to what is saved for `run`.
  Result<void> load(ByteView run);

  const Bytes& cursor_item() const { return cursor_item_; }
  std::uint64_t lockers_done() const { return lockers_done_; }
  /// An estimate below 100, from the cursor's position among the evenly distributed locker ids.
  unsigned percent_done() const { return percent_done_; }

 private:
  struct Cursor {
    std::optional<LockerId> after;
    std::uint64_t lockers = 0;
  };
  Result<Cursor> read_cursor(ByteView run) const;
  void publish(const Cursor& cursor);

  storage::Store& store_;
  const LockerId home_;
  const Bytes cursor_item_;
  std::atomic<std::uint64_t> lockers_done_ = 0;
  std::atomic<unsigned> percent_done_ = 0;
};

}  // namespace holdfast::vault
