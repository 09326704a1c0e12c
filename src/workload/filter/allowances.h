// How many bytes a workload may still send. The gateway's one thread uses these.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "base/address.h"
#include "base/clock.h"

namespace holdfast::workload {

using Moment = std::chrono::steady_clock::time_point;

/// Bytes that the server has logged as reserved.
struct Grant {
  std::uint64_t bytes = 0;
  UnixMillis window_end = 0;  ///< by the server's clock; it tells the limit's windows apart
  Moment expires;             ///< counted from when the request was sent, so it is never late
};

/// The reserved bytes of one destination that this gateway has not sent yet.
class Credit {
 public:
  explicit Credit(std::uint64_t limit_bytes);
  std::uint64_t available(Moment now) const { return now < expires_ ? bytes_ : 0; }
  void spend(std::uint64_t bytes) { bytes_ -= bytes; }
  void add(const Grant& grant);
  /// The size of the next reservation. It doubles while blocks last less than a second, up to a sixteenth of the limit,
  /// so that a fast transfer needs few log entries and a crash forfeits little.
  std::uint64_t next_block(Moment now);

 private:
  std::uint64_t block_min_, block_max_, block_ = 0, bytes_ = 0;
  UnixMillis window_end_ = 0;
  Moment expires_, asked_at_;
};

/// The bytes sent to each client address in the current hour. An IPv6 /64 counts as one address.
class AddressQuota {
 public:
  static constexpr std::size_t kAddressesMax = 1'000'000;

  explicit AddressQuota(std::uint64_t limit_bytes) : limit_bytes_(limit_bytes) {}
  /// Zero for a new address while the table is full.
  std::uint64_t available(const IpAddress& client, UnixMillis now);
  void spend(const IpAddress& client, std::uint64_t bytes);

 private:
  std::uint64_t limit_bytes_;
  std::int64_t hour_ = 0;
  std::map<IpAddress, std::uint64_t> sent_;
};

}  // namespace holdfast::workload
