#pragma once

#include <chrono>
#include <optional>

namespace holdfast::witness {

/// Spaces the requests to one witness. The protocol announces no rate limit, so it is learned from 429 responses: each
/// run of them widens the interval, and each accepted request narrows it. A witness without a limit is never delayed.
class Pace {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::steady_clock::duration;

  /// `floor` is the configured interval.
  explicit Pace(Duration floor = {}) : floor_(floor) {}

  /// The earliest time for the next request.
  Time next() const { return next_; }
  /// The request that was sent at `sent` passed the rate limit.
  void on_accepted(Time sent);
  /// The witness asked us to slow down. `retry_after` is zero if it named no delay.
  void on_throttled(Time now, Duration retry_after);
  /// The time from the first throttled request of the current run to next(); zero outside a run.
  Duration stalled() const { return throttled_since_ ? next_ - *throttled_since_ : Duration(); }

 private:
  Duration floor_, interval_{}, backoff_{};
  Time next_{};
  std::optional<Time> throttled_since_;
};

}  // namespace holdfast::witness
