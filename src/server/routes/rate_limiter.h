#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <vector>

#include "base/bytes.h"

namespace holdfast::server {

/// Token buckets for any number of keys in a table of fixed size. When the table is full, it forgets the buckets that
/// are closest to being full again. It can therefore allow too much, but it does not refuse a key for another key's
/// requests. Thread-safe.
class RateLimiter {
 public:
  using Clock = std::chrono::steady_clock;

  /// The default takes 1 MiB, for 65,536 buckets.
  explicit RateLimiter(std::size_t sets = 8192);

  /// Takes a token from a bucket that holds `per_hour` tokens and refills in an hour. Returns zero if there was one, or
  /// else the time until the next one. With `per_hour` 0 there is no limit.
  std::chrono::seconds take(ByteView key, std::uint32_t per_hour, Clock::time_point now);

 private:
  struct Bucket {
    std::uint64_t tag = 0;
    Clock::time_point full_at = Clock::time_point::min();
  };

  Bytes secret_;  ///< keys the hash, so that callers cannot choose ids that share a set
  std::mutex mutex_;
  std::vector<std::array<Bucket, 8>> sets_;  ///< guarded by mutex_
};

}  // namespace holdfast::server
