#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>

#include "base/bytes.h"
#include "trustee/loops/task.h"

namespace holdfast::trustee {

/// Passes pieces from the thread that reads the store to the coroutine that sends them, one at a time. Thread-safe.
class TransferStream {
 public:
  /// Empty at the end. unavailable "escrow.interrupted" after close().
  Task<Bytes> read();
  /// Blocks until the reader asks for a piece. Errors: as read().
  Result<void> write(Result<Bytes> piece);
  void close();

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::function<void(Result<Bytes>)> reader_;
  bool is_closed_ = false;
};

}  // namespace holdfast::trustee
