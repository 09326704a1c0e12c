#include "trustee/upkeep/trusted_clock.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace holdfast::trustee {
namespace {

using std::chrono::milliseconds;

/// A clock that is slewed, or set by less than this, is followed.
constexpr UnixMillis kStepMs = 60'000;
/// Two clocks are not read in one moment.
constexpr UnixMillis kReadApartMs = 100;
/// A start may be so much before the last: a hardware clock in local time, or one that was ahead.
constexpr UnixMillis kBehindMs = milliseconds(std::chrono::hours(24)).count();
/// View::lived gains on the clock after an absence: a month of it in a day.
constexpr UnixMillis kCatchUp = 31;

constexpr const char* kMend =
    " Correct the clock with chrony or systemd-timesyncd. If it is already correct, the trustee can confirm it: "
    "holdfast clock confirm --as TRUSTEE";

}  // namespace

TrustedClock::TrustedClock(TimeSources sources) : sources_(std::move(sources)) {
  const std::lock_guard lock(mutex_);
  believe_all(look_at_sources());
}

TrustedClock::Look TrustedClock::look_at_sources() const {
  if (!sources_.running) {
    const UnixMillis now = sources_.shown.now();
    return {now, now};
  }
  for (;;) {
    const UnixMillis before = sources_.running->now();
    const UnixMillis shown = sources_.shown.now();
    if (sources_.running->now() - before < kReadApartMs) return {shown, before};
  }
}

void TrustedClock::believe(const Look& at) const {
  ahead_.store(at.shown - at.running, std::memory_order_relaxed);
  doubt_.store(Doubt::none, std::memory_order_relaxed);
}

void TrustedClock::believe_all(const Look& at) const {
  believe(at);
  ahead_at_least_ = at.shown - at.running;
  lived_at_ = at.shown;
  lived_running_at_ = at.running;
}

void TrustedClock::start(UnixMillis lived, milliseconds ran_on) {
  const std::lock_guard lock(mutex_);
  ran_on_ = ran_on;
  const Look at = look_at_sources();
  ahead_ = ahead_at_least_ = lived - at.running;
  lived_at_ = lived;
  lived_running_at_ = at.running;
  doubt_ = Doubt::unknown;
  settle();
}

TrustedClock::View TrustedClock::settle() const {
  const Look at = look_at_sources();
  const UnixMillis ahead = at.shown - at.running - ahead_.load(std::memory_order_relaxed);
  const bool starts = doubt_.load(std::memory_order_relaxed) == Doubt::unknown;
  const auto within = [ahead](UnixMillis back, milliseconds forth) { return ahead >= -back && ahead <= forth.count(); };
  if (std::abs(ahead) > kStepMs && within(milliseconds(kSynchronised).count(), kSynchronised) &&
      sources_.is_synchronised && sources_.is_synchronised(at.shown)) {
    believe_all(at);
  } else if (starts && within(kBehindMs, kAbsence + ran_on_)) {
    believe(at);
  } else if (!starts &&
             (std::abs(ahead) <= kStepMs || (ahead < 0 && at.shown - at.running >= ahead_at_least_ - kStepMs))) {
    believe(at);
  } else if (!starts) {
    doubt_.store(Doubt::stepped, std::memory_order_relaxed);
  }
  const UnixMillis now = at.running + ahead_.load(std::memory_order_relaxed);
  const UnixMillis lived = lived_at_ + kCatchUp * (at.running - lived_running_at_);
  return {doubt_.load(std::memory_order_relaxed), now, at.shown, std::min(now, lived)};
}

UnixMillis TrustedClock::now() const {
  const UnixMillis shown = sources_.shown.now();
  const UnixMillis running = sources_.running ? sources_.running->now() : shown;
  const UnixMillis counted = running + ahead_.load(std::memory_order_relaxed);
  if (doubt_.load(std::memory_order_relaxed) == Doubt::none && std::abs(shown - counted) < kReadApartMs) return shown;
  return look().now;
}

TrustedClock::View TrustedClock::look() const {
  const std::lock_guard lock(mutex_);
  return settle();
}

Result<void> TrustedClock::judge(const View& view) {
  const std::string shown = to_rfc3339(view.shown);
  switch (view.doubt) {
    case Doubt::none:
      break;
    case Doubt::stepped:
      return fail(
          Code::unavailable, "clock.stepped", "",
          fmt::format("the clock was set to {} while the server was running; by the server's own count it is {}. Data "
                      "that has expired by either time is not released, and data is removed only if it has expired by "
                      "both.{}",
                      shown, to_rfc3339(view.now), kMend),
          10);
    case Doubt::unknown:
      return fail(Code::unavailable, "clock.unknown", "",
                  fmt::format("the clock shows {}, and the server is last known to have run at {}: either one of "
                              "these times is wrong, or the server was down in between. Until this is resolved, "
                              "nothing is released, deposited or removed.{}",
                              shown, to_rfc3339(view.now), kMend),
                  10);
  }
  return {};
}

Result<void> TrustedClock::known() const {
  if (doubt_.load(std::memory_order_relaxed) != Doubt::unknown) return {};
  const View view = look();
  return view.doubt == Doubt::unknown ? judge(view) : Result<void>();
}

Result<void> TrustedClock::may_leave(UnixMillis deposited, std::chrono::seconds keep) const {
  if (doubt_.load(std::memory_order_relaxed) == Doubt::none) return {};
  const View view = look();
  return deposited <= view.shown - milliseconds(keep).count() ? judge(view) : Result<void>();
}

void TrustedClock::confirm() {
  const std::lock_guard lock(mutex_);
  believe_all(look_at_sources());
}

}  // namespace holdfast::trustee
