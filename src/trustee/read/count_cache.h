// Large counts, which take long to compute, are reused for a short time.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>

#include "base/bytes.h"

namespace holdfast::trustee {

/// Thread-safe.
class CountCache {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// Smaller counts are never reused.
  static constexpr std::uint64_t kCountMin = 10'000;
  static constexpr std::chrono::seconds kLagMax{60};

  std::optional<std::uint64_t> find(const Hash& question, Time now) const {
    const std::lock_guard lock(mutex_);
    const auto found = counts_.find(question);
    return found != counts_.end() && now - found->second.first < kLagMax ? std::optional(found->second.second)
                                                                         : std::nullopt;
  }

  /// `begun` is when the counting started.
  void keep(const Hash& question, Time begun, std::uint64_t count) {
    if (count < kCountMin) return;
    const std::lock_guard lock(mutex_);
    std::erase_if(counts_, [begun](const auto& each) { return begun - each.second.first >= kLagMax; });
    counts_[question] = {begun, count};
  }

 private:
  mutable std::mutex mutex_;
  std::map<Hash, std::pair<Time, std::uint64_t>> counts_;
};

}  // namespace holdfast::trustee
