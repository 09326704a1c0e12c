#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>

#include "evidence/snapshots.h"

namespace holdfast::evidence {

/// How many entries lie between two snapshots. It grows with the state, which keeps the cost per entry constant. The
/// replay after a restore then takes about as long as the restore.
std::uint64_t snapshot_interval(const LogOptions& options, const StoredSnapshot& newest);

/// Decides when a snapshot is due, and writes it on a thread of low priority, so that neither commits nor sealing wait.
/// The thread first deletes the chunks that a crash has left behind.
class Snapshotter {
 public:
  Snapshotter(storage::Store& store, const Tiles& tiles, const LogOptions& options, StoredSnapshot newest);
  /// Completes the snapshot that is under way.
  ~Snapshotter();
  Snapshotter(const Snapshotter&) = delete;
  Snapshotter& operator=(const Snapshotter&) = delete;

  /// Never true while a snapshot is under way. Cheap.
  bool is_due(std::uint64_t size) const { return size >= due_at_; }
  /// Starts to write the state after `size` durable entries. Call it only after is_due().
  void begin(std::uint64_t size, FrozenState state);
  /// Ends the thread, and writes a last snapshot if it is due or quick. A handover waits for this.
  Result<void> finish(std::uint64_t size, const Follower& follower);

 private:
  void run();
  void join();

  const LogOptions options_;
  SnapshotStore snapshots_;  ///< the thread's own until it has ended
  std::atomic<std::uint64_t> due_at_;

  std::mutex mutex_;
  std::condition_variable wake_;
  FrozenState waiting_;             ///< guarded by mutex_
  std::uint64_t waiting_size_ = 0;  ///< guarded by mutex_
  bool stopping_ = false;           ///< guarded by mutex_
  std::thread thread_;
};

}  // namespace holdfast::evidence
