#include "server/routes/rate_limiter.h"

#include <algorithm>

#include "base/hash.h"
#include "base/random_buffer.h"

namespace holdfast::server {

RateLimiter::RateLimiter(std::size_t sets) : secret_(Hash::kSize, '\0'), sets_(sets) {
  random_bytes_buffered(secret_.data(), secret_.size());
}

std::chrono::seconds RateLimiter::take(ByteView key, std::uint32_t per_hour, Clock::time_point now) {
  if (per_hour == 0) return {};
  constexpr Clock::duration kHour = std::chrono::hours(1);
  const Hash hash = hmac_sha256(secret_, key);
  ByteReader bits(hash.view());
  const std::uint64_t tag = bits.u64();

  const std::lock_guard lock(mutex_);
  auto& set = sets_[bits.u64() % sets_.size()];
  auto* bucket = std::ranges::find(set, tag, &Bucket::tag);
  if (bucket == set.end()) {
    bucket = std::ranges::min_element(set, {}, &Bucket::full_at);
    *bucket = {tag, now};
  }
  const Clock::time_point full_at = std::max(bucket->full_at, now) + kHour / per_hour;
  if (full_at > now + kHour) return std::chrono::ceil<std::chrono::seconds>(full_at - now - kHour);
  bucket->full_at = full_at;
  return {};
}

}  // namespace holdfast::server
