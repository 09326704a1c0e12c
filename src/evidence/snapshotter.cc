#include "evidence/snapshotter.h"

#include <algorithm>
#include <limits>

#include "base/priority.h"

namespace holdfast::evidence {

std::uint64_t snapshot_interval(const LogOptions& options, const StoredSnapshot& newest) {
  constexpr std::uint64_t kStateBytesPerEntry = 512;
  return std::max(options.snapshot_every_entries, newest.state_bytes / kStateBytesPerEntry);
}

Snapshotter::Snapshotter(storage::Store& store, const Tiles& tiles, const LogOptions& options, StoredSnapshot newest)
    : options_(options),
      snapshots_(store, tiles, newest),
      due_at_(newest.size + snapshot_interval(options, newest)),
      thread_([this] { run(); }) {}

Snapshotter::~Snapshotter() { join(); }

void Snapshotter::join() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Snapshotter::begin(std::uint64_t size, FrozenState state) {
  due_at_ = std::numeric_limits<std::uint64_t>::max();
  {
    const std::lock_guard lock(mutex_);
    waiting_ = std::move(state);
    waiting_size_ = size;
  }
  wake_.notify_one();
}

void Snapshotter::run() {
  give_way();
  // A snapshot only shortens the next start. What fails here is tried again after the next interval.
  static_cast<void>(snapshots_.delete_orphans().has_value());
  for (;;) {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return stopping_ || waiting_; });
    if (!waiting_) return;
    const FrozenState state = std::exchange(waiting_, nullptr);
    const std::uint64_t size = waiting_size_;
    lock.unlock();
    const Result<void> written = snapshots_.write(size, state);
    if (!written && options_.on_snapshot_failure) options_.on_snapshot_failure(written.error());
    due_at_ = size + snapshot_interval(options_, snapshots_.newest());
  }
}

Result<void> Snapshotter::finish(std::uint64_t size, const Follower& follower) {
  constexpr std::uint64_t kQuickStateBytes = 16u << 20;
  join();
  const StoredSnapshot newest = snapshots_.newest();
  if (size == newest.size || (newest.state_bytes > kQuickStateBytes && !is_due(size))) return {};
  return snapshots_.write(size, follower.snapshot());
}

}  // namespace holdfast::evidence
