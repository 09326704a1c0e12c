#include "server/console/console_access.h"

#include <fmt/format.h>

#include "base/hash.h"
#include "base/secret.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kTokenBytes = 32;
constexpr int kFullRetryS = 60;
constexpr UnixMillis kChallengeMillis = 120'000;
constexpr std::size_t kSpentMax = 100'000;
constexpr std::string_view kParty = "party: ", kUntil = "until: ";

/// What stands behind `name` in a line of its own.
std::string_view line_of(std::string_view text, std::string_view name) {
  const std::size_t at = text.find("\n" + std::string(name));
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + 1 + name.size());
  return text.substr(0, text.find('\n'));
}

std::unexpected<Error> no_challenge() {
  return fail(
      Code::unauthenticated, "session.challenge", "",
      "the challenge is unknown to this server, was already used, or expired after two minutes; request a new one");
}

std::string owner_of(const Caller& caller) {
  return (caller.kind == Caller::Kind::party ? "party/" : "subject/") + caller.name + caller.staff_key;
}

}  // namespace

Result<std::string> Tokens::issue(Grant grant, Clock::time_point now) {
  std::string token = to_base64url(random_bytes(kTokenBytes));
  const Ending ending{grant.end, sha256(token)};
  const std::lock_guard lock(mutex_);
  sweep(now);
  std::set<Ending>& own = of_each_[owner_of(grant.caller)];
  if (own.size() >= each_max_) {
    remove(Hash(own.begin()->second));
  } else if (grants_.size() >= all_max_) {
    if (own.empty()) of_each_.erase(owner_of(grant.caller));
    return fail(Code::unavailable, "session.full", "", "too many people are signed in at once; try again in a minute",
                kFullRetryS);
  }
  of_each_[owner_of(grant.caller)].insert(ending);
  endings_.insert(ending);
  grants_.emplace(ending.second, std::move(grant));
  return token;
}

std::optional<Grant> Tokens::find(std::string_view token, Clock::time_point now) {
  const Hash hash = sha256(token);
  const std::lock_guard lock(mutex_);
  sweep(now);
  const auto found = grants_.find(hash);
  return found == grants_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<Grant> Tokens::take(std::string_view token, Clock::time_point now) {
  const Hash hash = sha256(token);
  const std::lock_guard lock(mutex_);
  sweep(now);
  const auto found = grants_.find(hash);
  if (found == grants_.end()) return std::nullopt;
  Grant out = found->second;
  remove(hash);
  return out;
}

std::size_t Tokens::size(Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  sweep(now);
  return grants_.size();
}

void Tokens::sweep(Clock::time_point now) {
  while (!endings_.empty() && endings_.begin()->first <= now) remove(Hash(endings_.begin()->second));
}

void Tokens::remove(const Hash& hash) {
  const auto found = grants_.find(hash);
  const Ending ending{found->second.end, hash};
  const auto own = of_each_.find(owner_of(found->second.caller));
  own->second.erase(ending);
  if (own->second.empty()) of_each_.erase(own);
  endings_.erase(ending);
  grants_.erase(found);
}

/// It begins as nothing else does that parties sign: no agreement, checkpoint or statement of a module.
std::string ConsoleAccess::challenge(std::string_view party, std::string_view log) const {
  std::string text =
      fmt::format("Holdfast console: sign in\n{}{}\nat: {}\nlog: {}\n{}{}\nnonce: {}\n", kParty, party, url, log,
                  kUntil, to_rfc3339(SystemClock().now() + kChallengeMillis), to_base64url(random_bytes(16)));
  return text + "mac: " + to_base64url(hmac_sha256(key_.view(), text).view()) + "\n";
}

Result<std::string> ConsoleAccess::party_of(std::string_view text) const {
  const std::size_t at = text.rfind("mac: ");
  if (at == std::string_view::npos) return no_challenge();
  const std::string mac = "mac: " + to_base64url(hmac_sha256(key_.view(), text.substr(0, at)).view()) + "\n";
  const auto until = from_rfc3339(line_of(text, kUntil));
  if (!equal_in_constant_time(mac, text.substr(at)) || !until || *until < SystemClock().now()) return no_challenge();
  return std::string(line_of(text, kParty));
}

Result<void> ConsoleAccess::spend(std::string_view text) {
  HF_CHECK(party_of(text));
  const auto until = from_rfc3339(line_of(text, kUntil));
  const std::lock_guard lock(mutex_);
  while (!spent_.empty() && spent_.begin()->first < SystemClock().now()) spent_.erase(spent_.begin());
  if (spent_.size() < kSpentMax && spent_.emplace(*until, sha256(text)).second) return {};
  return no_challenge();
}

void ConsoleAccess::listens_at(std::uint16_t port) {
  url = config.url;
  if (url.empty()) {
    url = fmt::format("http{}://{}/", config.tls ? "s" : "", authority_of({config.listen.host, port}));
  }
  secure = url.starts_with("https:");
  // Cookies know no ports, so that another server on this machine would take the place of this one's. Over plain HTTP
  // not every browser takes a cookie that is Secure, which "__Host-" wants, from this machine either.
  cookie = secure ? "__Host-holdfast" : fmt::format("holdfast-{}", port);
}

}  // namespace holdfast::server
