#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/bytes.h"
#include "base/caller.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/secret.h"
#include "workdir/config/config.h"
#include "trustee/rights/sign_in.h"

namespace holdfast::server {

/// Who a random token stands for, and until when.
struct Grant {
  using Clock = std::chrono::steady_clock;

  Caller caller;
  trustee::SignIn sign_in;
  Clock::time_point end;
  UnixMillis until = 0;                                 ///< the same, for people
  Clock::time_point latest = Clock::time_point::max();  ///< of a link: the session that it opens ends by then
};

/// Random tokens of 256 bits and what each stands for, in memory alone. Of a token only its hash is kept. Whoever has
/// as many as there may be for one loses the one that ends first. Thread-safe.
class Tokens {
 public:
  using Clock = Grant::Clock;

  Tokens(std::size_t all_max, std::size_t each_max) : all_max_(all_max), each_max_(each_max) {}
  /// unavailable "session.full".
  Result<std::string> issue(Grant grant, Clock::time_point now);
  /// Nothing for one that is unknown or has ended.
  std::optional<Grant> find(std::string_view token, Clock::time_point now);
  /// The same, and ends it.
  std::optional<Grant> take(std::string_view token, Clock::time_point now);
  std::size_t size(Clock::time_point now);

 private:
  using Ending = std::pair<Clock::time_point, Hash>;

  void sweep(Clock::time_point now);
  void remove(const Hash& hash);

  const std::size_t all_max_, each_max_;
  std::mutex mutex_;
  std::unordered_map<Hash, Grant, FixedHasher> grants_;
  std::set<Ending> endings_;
  std::unordered_map<std::string, std::set<Ending>> of_each_;
};

class CodeMailer;
class OpenIdDesk;

/// What signing in to the web console needs, shared by all cores. A restart ends every session.
struct ConsoleAccess {
  explicit ConsoleAccess(const ConsoleConfig& configuration) : config(configuration) {}
  /// Once it is known where the server listens.
  void listens_at(std::uint16_t port);

  /// A text that a party signs to sign in. All that it says is in it, under a MAC: so whoever asks for one costs no
  /// memory. Lasts two minutes.
  std::string challenge(std::string_view party, std::string_view log) const;
  /// Whose challenge this is. unauthenticated "session.challenge" for one that is not ours or has ended.
  Result<std::string> party_of(std::string_view challenge) const;
  /// Takes a challenge whose signature holds, once. Errors: as party_of.
  Result<void> spend(std::string_view challenge);

  const ConsoleConfig& config;
  std::string url;     ///< with a slash at its end
  std::string cookie;  ///< its name
  bool secure = true;  ///< do browsers come by HTTPS?
  /// When the certificate ends that this address shows; 0: it has none of its own. Another one after a reload.
  std::atomic<UnixMillis> certificate_until{0};
  std::shared_ptr<OpenIdDesk> openid;  ///< null: not set up
  std::shared_ptr<CodeMailer> mailer;  ///< null: not set up
  Tokens sessions{100'000, 16};
  Tokens links{100'000, 16};

 private:
  const Key256 key_ = Key256::random();
  std::mutex mutex_;
  std::set<std::pair<UnixMillis, Hash>> spent_;  ///< with their ends
};

}  // namespace holdfast::server
