#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/result.h"
#include "base/secret.h"
#include "server/console/console_access.h"

namespace holdfast::server {

inline constexpr std::chrono::minutes kCodeLifetime{15};

/// The pending sign-in codes and their limits. Every address gets a code, so nothing here depends on whether it is
/// known. An address is forgotten 75 minutes after its last request, so the overall limit bounds the memory. Unlike
/// RateLimiter, it never forgets attempts to make room. Thread-safe.
class MailCodes {
 public:
  using Clock = std::chrono::steady_clock;
  /// For each address, within any hour.
  static constexpr std::size_t kRequestsMax = 5, kWrongAttemptsMax = 10;

  explicit MailCodes(std::uint32_t requests_per_hour) : requests_per_hour_(requests_per_hour) {}

  /// A code of 40 bits, such as "7KQ2-M9XD". The browser's earlier codes stay valid, because mail can arrive late.
  /// Errors: exhausted "sign-in.requests", "sign-in.attempts", "sign-in.busy".
  Result<std::string> issue(std::string_view address, std::string_view browser, Clock::time_point now);
  /// Until this call, the code counts as wrong.
  void activate(std::string_view address, std::string_view code, const Grant& grant);
  /// Success ends all of this browser's codes for the address.
  /// Errors: refused "sign-in.code", "sign-in.expired"; exhausted "sign-in.attempts".
  Result<Grant> redeem(std::string_view address, std::string_view browser, std::string_view typed,
                       Clock::time_point now);
  std::size_t addresses() const;

 private:
  struct Request {
    Clock::time_point at;
    Hash browser, code;  ///< keyed digests
    bool is_spent = false;
    std::shared_ptr<const Grant> grant{};
  };
  /// Both lists cover the last hour, oldest first.
  struct Address {
    std::vector<Request> requests;
    std::vector<Clock::time_point> wrong_attempts;

    void forget_old(Clock::time_point now);
    Result<void> check_attempts(Clock::time_point now) const;
  };

  Hash digest(std::string_view text) const;
  void sweep(Clock::time_point now);

  const std::uint32_t requests_per_hour_;
  const Key256 key_ = Key256::random();
  mutable std::mutex mutex_;
  std::unordered_map<Hash, Address, FixedHasher> addresses_;  ///< guarded by mutex_
  std::deque<std::pair<Clock::time_point, Hash>> requests_;   ///< oldest first; guarded by mutex_
};

/// refused "sign-in.expired".
std::unexpected<Error> code_expired();

}  // namespace holdfast::server
