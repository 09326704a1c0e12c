// Keeps an import's chunks in order between its threads.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include "importer/table/chunks.h"

namespace holdfast::importer {

/// Between the thread that reads the file and those that talk to the server: one chunk that waits, no more.
class ChunkQueue {
 public:
  bool put(Chunk&& chunk) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return chunks_.empty() || stopped_; });
    if (stopped_) return false;
    chunks_.push_back(std::move(chunk));
    changed_.notify_all();
    return true;
  }
  void end() { set(ended_); }
  void stop() { set(stopped_); }
  std::optional<Chunk> take() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return !chunks_.empty() || ended_; });
    if (chunks_.empty()) return std::nullopt;
    Chunk chunk = std::move(chunks_.front());
    chunks_.pop_front();
    changed_.notify_all();
    return chunk;
  }

 private:
  void set(bool& flag) {
    const std::lock_guard lock(mutex_);
    flag = true;
    changed_.notify_all();
  }
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Chunk> chunks_;
  bool ended_ = false, stopped_ = false;
};

/// Lets one chunk after the other into custody, while the next is on its way: of two rows with the same key the later
/// one counts, and rows of one person are taken up fastest in their order.
class Turns {
 public:
  /// Until every chunk before `number` was answered. An Error once one of them was not taken.
  Result<void> wait(std::uint64_t number) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return next_ >= number || !outcome_; });
    return outcome_;
  }
  /// Chunk `number` was answered, or had nothing to send. False once one was not taken.
  bool end(std::uint64_t number, const Result<void>& taken) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return next_ == number || !outcome_; });
    if (!taken && outcome_) outcome_ = taken;
    next_ = number + 1;
    changed_.notify_all();
    return outcome_.has_value();
  }
  Result<void> outcome() const {
    const std::lock_guard lock(mutex_);
    return outcome_;
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t next_ = 0;
  Result<void> outcome_;
};

}  // namespace holdfast::importer
