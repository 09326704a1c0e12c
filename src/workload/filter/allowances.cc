#include "workload/filter/allowances.h"

#include <algorithm>

namespace holdfast::workload {
namespace {

constexpr std::uint64_t kFirstBlockBytesMin = 1U << 10, kFirstBlockBytesMax = 4U << 20, kBlockBytesMax = 256U << 20;
constexpr UnixMillis kHourMs = 3'600'000;

IpAddress quota_key(IpAddress client) {
  if (!client.is_v4()) std::fill(client.bytes.begin() + 8, client.bytes.end(), 0);
  return client;
}

}  // namespace

Credit::Credit(std::uint64_t limit_bytes)
    : block_min_(std::clamp(limit_bytes / 256, kFirstBlockBytesMin, kFirstBlockBytesMax)),
      block_max_(std::clamp(limit_bytes / 16, block_min_, kBlockBytesMax)) {}

void Credit::add(const Grant& grant) {
  if (grant.window_end < window_end_) return;
  if (grant.window_end > window_end_) bytes_ = 0;
  bytes_ += grant.bytes;
  window_end_ = grant.window_end;
  expires_ = grant.expires;
}

std::uint64_t Credit::next_block(Moment now) {
  const bool is_fast = block_ > 0 && now - asked_at_ < std::chrono::seconds(1);
  block_ = is_fast ? std::min(2 * block_, block_max_) : block_min_;
  asked_at_ = now;
  return block_;
}

std::uint64_t AddressQuota::available(const IpAddress& client, UnixMillis now) {
  if (now / kHourMs > hour_) {  // A clock that is set back refills nothing.
    hour_ = now / kHourMs;
    sent_.clear();
  }
  const auto found = sent_.find(quota_key(client));
  if (found == sent_.end()) return sent_.size() < kAddressesMax ? limit_bytes_ : 0;
  return limit_bytes_ - std::min(found->second, limit_bytes_);
}

void AddressQuota::spend(const IpAddress& client, std::uint64_t bytes) { sent_[quota_key(client)] += bytes; }

}  // namespace holdfast::workload
