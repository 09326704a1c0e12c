#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>

#include "base/bytes.h"
#include "base/clock.h"

namespace holdfast::trustee {

inline constexpr std::chrono::minutes kOwnLinkLifetime{30};

/// The subjects whose links to their own data still work. A browser's history keeps such a link, so it ends when its
/// subject signs out, and with a restart, as sessions do. Thread-safe.
class OwnLinks {
 public:
  /// `since` is the link's Permit::since, and `now` is link_time().
  void add(const Pseudonym& subject, std::uint64_t since, UnixMillis now);
  void end(const Pseudonym& subject);
  bool has(const Pseudonym& subject, std::uint64_t since) const;

 private:
  struct Links {
    std::uint64_t first_since = 0;
    UnixMillis last_end = 0;
  };
  mutable std::mutex mutex_;
  std::map<Pseudonym, Links> by_subject_;  ///< guarded by `mutex_`
  UnixMillis sweep_at_ = 0;                ///< guarded by `mutex_`
};

}  // namespace holdfast::trustee
