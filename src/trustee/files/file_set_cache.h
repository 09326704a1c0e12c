// A player requests a set's files one after another. Reading the directory for each would take quadratic time.
#pragma once

#include <algorithm>
#include <chrono>
#include <list>
#include <mutex>

#include "trustee/files/file_set.h"

namespace holdfast::trustee {

/// Idle file sets, which hold the names of their members but no key and no contents. Thread-safe.
class FileSetCache {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::size_t kBytesMax = 32u << 20;
  /// Names stay in memory for at most this long after their file is erased.
  static constexpr std::chrono::seconds kIdleMax{30};

  /// Returns an idle set of this archive, or else opens one. Errors: as FileSet::open.
  Result<std::unique_ptr<FileSet>> acquire(const storage::FileStore& store, const StoredFile& archive) {
    std::unique_lock lock(mutex_);
    const auto found = std::ranges::find(idle_, archive.id, &Idle::archive);
    if (found == idle_.end()) {
      lock.unlock();
      return FileSet::open(store, archive);
    }
    std::unique_ptr<FileSet> out = std::move(found->set);
    bytes_ -= out->directory_bytes();
    idle_.erase(found);
    out->resume(store, archive);
    return out;
  }

  void release(const StoredFileId& archive, std::unique_ptr<FileSet> set, Time now) {
    if (!set->suspend()) return;
    const std::lock_guard lock(mutex_);
    bytes_ += set->directory_bytes();
    idle_.push_front({archive, std::move(set), now});
    while (bytes_ > kBytesMax) evict_oldest();
  }

  void expire(Time now) {
    const std::lock_guard lock(mutex_);
    while (!idle_.empty() && now - idle_.back().since >= kIdleMax) evict_oldest();
  }

 private:
  struct Idle {
    StoredFileId archive;
    std::unique_ptr<FileSet> set;
    Time since;
  };

  void evict_oldest() {
    bytes_ -= idle_.back().set->directory_bytes();
    idle_.pop_back();
  }

  std::mutex mutex_;
  std::list<Idle> idle_;  ///< the most recently used first
  std::size_t bytes_ = 0;
};

}  // namespace holdfast::trustee
