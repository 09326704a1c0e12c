#pragma once

#include <chrono>
#include <cstdint>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

enum class Health : std::uint8_t { starting, healthy, unhealthy };

/// Judges one run of a container by the results of its check, as Docker does. `age` is the time since its start.
class HealthTracker {
 public:
  using Age = std::chrono::steady_clock::duration;
  explicit HealthTracker(const sealed::HealthCheck& check) : check_(check) {}

  /// The first check waits too. An earlier one could reach the temporary server with which a database initialises.
  std::chrono::seconds pause(Age age) const {
    return std::chrono::seconds(is_in_start_period(age) ? check_.start_interval_s : check_.interval_s);
  }

  /// True if it was healthy until the disk filled, and has used up its retries again since there is room.
  bool is_stuck_after_full_disk() const { return failures_with_room_ > check_.retries; }

  Health record(bool has_passed, Age age, bool is_disk_full = false) {
    has_failed_on_full_disk_ =
        !has_passed && (has_failed_on_full_disk_ || (is_disk_full && health_ == Health::healthy));
    failures_with_room_ = has_failed_on_full_disk_ && !is_disk_full ? failures_with_room_ + 1 : 0;
    if (has_passed) {
      failures_ = 0;
      health_ = Health::healthy;
    } else if (!is_in_start_period(age) && ++failures_ >= check_.retries) {
      health_ = Health::unhealthy;
    }
    return health_;
  }

 private:
  bool is_in_start_period(Age age) const {
    return health_ == Health::starting && age < std::chrono::seconds(check_.start_period_s);
  }

  const sealed::HealthCheck& check_;
  Health health_ = Health::starting;
  std::uint64_t failures_ = 0;
  bool has_failed_on_full_disk_ = false;
  std::uint64_t failures_with_room_ = 0;
};

}  // namespace holdfast::workload
