#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace holdfast {

/// A mutex that is granted in the order of arrival. With std::mutex, a thread that locks in a loop starves the others.
class FairMutex {
 public:
  void lock() {
    std::unique_lock lock(mutex_);
    const std::uint64_t ticket = next_++;
    released_.wait(lock, [&] { return serving_ == ticket; });
  }
  void unlock() {
    const std::lock_guard lock(mutex_);
    ++serving_;
    released_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable released_;
  std::uint64_t next_ = 0, serving_ = 0;
};

}  // namespace holdfast
