#include "server/console/mail_codes.h"

#include <algorithm>

#include "base/hash.h"

namespace holdfast::server {
namespace {

constexpr std::chrono::hours kCodeLimitWindow{1};
/// Crockford's base 32, which has no I, L, O or U.
constexpr std::string_view kCodeAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
constexpr std::size_t kCodeLength = 8;

std::string random_code() {
  std::string code = random_bytes(kCodeLength);
  for (char& c : code) c = kCodeAlphabet[static_cast<unsigned char>(c) % kCodeAlphabet.size()];
  return code.insert(kCodeLength / 2, "-");
}

/// Drops spaces and dashes of any kind, and reads look-alike letters as digits.
std::string normal_code(std::string_view typed) {
  std::string out;
  for (char c : typed) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    if (c == 'O') c = '0';
    if (c == 'I' || c == 'L') c = '1';
    if ((c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z')) out += c;
  }
  return out;
}

/// In seconds, rounded up to minutes.
int wait_after(MailCodes::Clock::time_point oldest, MailCodes::Clock::time_point now) {
  return static_cast<int>(std::chrono::ceil<std::chrono::minutes>(oldest + kCodeLimitWindow - now).count() * 60);
}

}  // namespace

std::unexpected<Error> code_expired() {
  return fail(Code::refused, "sign-in.expired", "",
              "the code is used or expired, or was requested in another browser; request a new one");
}

void MailCodes::Address::forget_old(Clock::time_point now) {
  std::erase_if(requests, [now](const Request& each) { return each.at + kCodeLimitWindow <= now; });
  std::erase_if(wrong_attempts, [now](Clock::time_point at) { return at + kCodeLimitWindow <= now; });
}

Result<void> MailCodes::Address::check_attempts(Clock::time_point now) const {
  if (wrong_attempts.size() < kWrongAttemptsMax) return {};
  return fail(Code::exhausted, "sign-in.attempts", "",
              "too many wrong codes were entered for this address; request a new one later",
              wait_after(wrong_attempts.front(), now));
}

Hash MailCodes::digest(std::string_view text) const { return hmac_sha256(key_.view(), text); }

void MailCodes::sweep(Clock::time_point now) {
  for (; !requests_.empty() && requests_.front().first + kCodeLifetime + kCodeLimitWindow <= now;
       requests_.pop_front()) {
    const auto found = addresses_.find(requests_.front().second);
    if (found == addresses_.end()) continue;
    found->second.forget_old(now);
    if (found->second.requests.empty() && found->second.wrong_attempts.empty()) addresses_.erase(found);
  }
}

Result<std::string> MailCodes::issue(std::string_view address, std::string_view browser, Clock::time_point now) {
  const Hash key = digest(address);
  const std::lock_guard lock(mutex_);
  sweep(now);
  if (requests_.size() >= requests_per_hour_) {
    const Clock::time_point oldest = requests_[requests_.size() - requests_per_hour_].first;
    if (oldest + kCodeLimitWindow > now) {
      return fail(Code::exhausted, "sign-in.busy", "",
                  "this server has had too many requests for codes; try again later", wait_after(oldest, now));
    }
  }
  Address& state = addresses_[key];
  state.forget_old(now);
  HF_CHECK(state.check_attempts(now));
  if (state.requests.size() >= kRequestsMax) {
    return fail(Code::exhausted, "sign-in.requests", "",
                "too many codes were requested for this address; enter one that has arrived, or try again later",
                wait_after(state.requests.front().at, now));
  }
  std::string code = random_code();
  requests_.emplace_back(now, key);
  state.requests.push_back({now, digest(browser), digest(normal_code(code))});
  return code;
}

void MailCodes::activate(std::string_view address, std::string_view code, const Grant& grant) {
  const Hash wanted = digest(normal_code(code));
  const std::lock_guard lock(mutex_);
  const auto found = addresses_.find(digest(address));
  if (found == addresses_.end()) return;
  const auto request = std::ranges::find(found->second.requests, wanted, &Request::code);
  if (request != found->second.requests.end()) request->grant = std::make_shared<const Grant>(grant);
}

Result<Grant> MailCodes::redeem(std::string_view address, std::string_view browser, std::string_view typed,
                                Clock::time_point now) {
  const Hash own = digest(browser), code = digest(normal_code(typed));
  const auto is_pending = [&](const Request& each) {
    return each.browser == own && !each.is_spent && now < each.at + kCodeLifetime;
  };
  const std::lock_guard lock(mutex_);
  const auto found = addresses_.find(digest(address));
  if (found == addresses_.end() || std::ranges::none_of(found->second.requests, is_pending)) return code_expired();
  Address& state = found->second;
  state.forget_old(now);
  HF_CHECK(state.check_attempts(now));
  const auto match = std::ranges::find_if(
      state.requests, [&](const Request& each) { return is_pending(each) && each.code == code && each.grant; });
  if (match == state.requests.end()) {
    state.wrong_attempts.push_back(now);
    return fail(Code::refused, "sign-in.code", "code", "the code is wrong; check it, or request a new one");
  }
  for (Request& each : state.requests) each.is_spent = each.is_spent || each.browser == own;
  return *match->grant;
}

std::size_t MailCodes::addresses() const {
  const std::lock_guard lock(mutex_);
  return addresses_.size();
}

}  // namespace holdfast::server
