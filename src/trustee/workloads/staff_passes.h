#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace holdfast::trustee {

/// The unused links and the sessions of staff ports, by the SHA-256 of their secrets. They are only in memory, so a
/// restart ends them. The ledger decides whether their ticket is open. Any thread may call it.
class StaffPasses {
 public:
  using Moment = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::minutes kLinkLasts{5};
  /// Of the links, and of the sessions, of one ticket at one port. A further one replaces the oldest.
  static constexpr std::size_t kPassesMax = 32;

  struct Door {
    std::uint64_t ticket = 0;
    std::string port;
    auto operator<=>(const Door&) const = default;
  };
  struct Listed {
    std::vector<Hash> links, sessions;
  };

  void add_link(const Door& door, const Hash& link, Moment now);
  /// Removes the link. Nothing if it is unknown, used or expired.
  std::optional<Door> take_link(const Hash& link, Moment now);
  void add_session(const Door& door, const Hash& session);
  Listed list(const Door& door, Moment now) const;
  /// Forgets the passes of every other ticket.
  void keep_only(const std::vector<std::uint64_t>& tickets);
  /// Grows with each new pass, so that a waiting gateway gets it at once.
  std::uint64_t additions() const { return additions_; }

 private:
  struct Link {
    Hash digest;
    Moment expires;
  };
  struct Held {
    std::vector<Link> links;  ///< oldest first, like the sessions
    std::vector<Hash> sessions;
  };

  mutable std::mutex mutex_;
  std::map<Door, Held> held_;  ///< under mutex_
  std::atomic<std::uint64_t> additions_ = 0;
};

}  // namespace holdfast::trustee
