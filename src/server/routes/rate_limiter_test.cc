#include "server/routes/rate_limiter.h"

#include <gtest/gtest.h>

namespace holdfast::server {
namespace {

using namespace std::chrono_literals;
constexpr RateLimiter::Clock::time_point kStart{};

TEST(RateLimiter, allows_a_burst_and_then_a_steady_rate) {
  RateLimiter limiter;
  for (int i = 0; i < 60; ++i) ASSERT_EQ(limiter.take("a", 60, kStart), 0s);
  EXPECT_EQ(limiter.take("a", 60, kStart), 60s);
  EXPECT_EQ(limiter.take("b", 60, kStart), 0s);
  EXPECT_EQ(limiter.take("a", 60, kStart + 59500ms), 1s) << "a refused request takes no token";
  EXPECT_EQ(limiter.take("a", 60, kStart + 60s), 0s);
  EXPECT_EQ(limiter.take("a", 60, kStart + 60s), 60s);
  for (int i = 0; i < 60; ++i) ASSERT_EQ(limiter.take("a", 60, kStart + 100h), 0s);
  EXPECT_EQ(limiter.take("a", 60, kStart + 100h), 60s) << "a bucket holds one hour's tokens at most";
  EXPECT_EQ(limiter.take("a", 0, kStart + 100h), 0s);
}

TEST(RateLimiter, many_other_keys_are_not_refused_and_do_not_free_an_exhausted_one) {
  RateLimiter limiter(2);
  for (int i = 0; i < 3; ++i) ASSERT_EQ(limiter.take("busy", 3, kStart), 0s);
  for (int i = 0; i < 5000; ++i) ASSERT_EQ(limiter.take(std::to_string(i), 3, kStart), 0s);
  EXPECT_EQ(limiter.take("busy", 3, kStart), 1200s);
}

}  // namespace
}  // namespace holdfast::server
