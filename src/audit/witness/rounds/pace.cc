#include "audit/witness/rounds/pace.h"

#include <algorithm>

namespace holdfast::witness {
namespace {

constexpr Pace::Duration kBackoffMin = std::chrono::milliseconds(50), kBackoffMax = std::chrono::seconds(2);
constexpr Pace::Duration kIntervalMin = std::chrono::milliseconds(1), kIntervalMax = std::chrono::seconds(2);
/// A wrong header must not silence a witness until the next restart.
constexpr Pace::Duration kRetryAfterMax = std::chrono::hours(1);

}  // namespace

void Pace::on_accepted(Time sent) {
  if (throttled_since_) {
    interval_ = std::min(interval_ + std::max(sent - *throttled_since_, interval_) / 2, kIntervalMax);
    throttled_since_.reset();
  } else {
    interval_ = interval_ < kIntervalMin ? Duration() : interval_ - interval_ / 16;
  }
  next_ = sent + std::max(interval_, floor_);
}

void Pace::on_throttled(Time now, Duration retry_after) {
  backoff_ = std::clamp(throttled_since_ ? backoff_ * 2 : interval_ / 4, kBackoffMin, kBackoffMax);
  if (!throttled_since_) throttled_since_ = now;
  next_ = now + std::max({backoff_, floor_, std::min(retry_after, kRetryAfterMax)});
}

}  // namespace holdfast::witness
