#include "audit/witness/rounds/pace.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace holdfast::witness {
namespace {

using namespace std::chrono_literals;

constexpr Pace::Time kStart = Pace::Time() + 1h;

TEST(Pace, delays_nothing_without_a_limit_and_keeps_a_configured_interval) {
  Pace free, fixed(1s);
  free.on_accepted(kStart);
  fixed.on_accepted(kStart);
  EXPECT_EQ(free.next(), kStart);
  EXPECT_EQ(fixed.next(), kStart + 1s);
}

TEST(Pace, learns_a_limit_and_forgets_it_when_it_is_lifted) {
  for (const Pace::Duration gap : {10ms, 100ms, 1000ms}) {
    Pace pace;
    Pace::Time now = kStart, allowed = kStart;
    int accepted = 0, throttled = 0;
    for (; now < kStart + 500 * gap; now = std::max(now + 100us, pace.next())) {
      if (now < allowed) {
        ++throttled;
        pace.on_throttled(now, {});
        EXPECT_LT(pace.stalled(), 2s);
      } else {
        ++accepted;
        allowed = now + gap;
        pace.on_accepted(now);
      }
    }
    EXPECT_GT(accepted, 200);
    EXPECT_LT(throttled, accepted / 4);
    for (int i = 0; i < 150; ++i) pace.on_accepted(now);
    EXPECT_EQ(pace.next(), now);
  }
}

TEST(Pace, obeys_retry_after_up_to_an_hour) {
  Pace pace;
  pace.on_throttled(kStart, 30s);
  EXPECT_EQ(pace.next(), kStart + 30s);
  EXPECT_EQ(pace.stalled(), 30s);
  pace.on_throttled(kStart, 1000h);
  EXPECT_EQ(pace.next(), kStart + 1h);
}

}  // namespace
}  // namespace holdfast::witness
