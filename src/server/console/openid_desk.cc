#include "server/console/openid_desk.h"

#include <boost/url/parse.hpp>

#include "base/clock.h"
#include "base/file.h"
#include "base/hash.h"
#include "server/openid/subject.h"
#include "server/http/fields.h"

namespace holdfast::server {
namespace {

constexpr std::uint64_t kWayMillis = 600'000;

std::uint64_t now_ms() { return static_cast<std::uint64_t>(SystemClock().now()); }

/// Without the byte order mark and the white space that editors add.
Result<std::string> read_credential(const std::string& path) {
  HF_CHECK(require_private(path));
  HF_TRY(std::string text, read_file(path, 4096));
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  return text;
}

void log_subject_risk(const std::string& claim, const AccessLog& log) {
  if (const auto safe = openid::check_subject_claim(claim); !safe) {
    log.event(LogLevel::error, "openid.subject", safe.error().text());
  } else if (openid::kind_of_claim(claim) == openid::ClaimKind::custom) {
    log.event(LogLevel::warn, "openid.subject",
              "people sign in by the custom claim '" + claim + "'; make sure that users cannot set it at the issuer");
  }
}

}  // namespace

Result<std::shared_ptr<OpenIdDesk>> OpenIdDesk::create(const OpenIdConfig& config, const std::string& url,
                                                       const AccessLog& log) {
  openid::Settings settings{config.issuer, config.client_id, {}, url + "console-api/oidc/back", config.subject,
                            config.scope,  config.form_post};
  if (!config.client_secret.empty()) {
    HF_TRY(settings.client_secret, read_credential(config.client_secret));
  }
  if (!config.client_key.empty()) {
    HF_TRY(const std::string pem, read_credential(config.client_key));
    auto key = openid::ClientKey::parse(pem, config.key_id, config.team_id);
    if (!key) key.error().where = config.client_key;
    HF_TRY(settings.client_key, std::move(key));
  }
  log_subject_risk(config.subject, log);
  std::string name = config.name;
  if (const auto issuer = boost::urls::parse_uri({config.issuer.data(), config.issuer.size()});
      issuer && name.empty()) {
    name = issuer->host();
  }
  return std::make_shared<OpenIdDesk>(std::move(settings), std::move(name));
}

std::string OpenIdDesk::derive(std::string_view what, std::string_view cookie) const {
  return to_base64url(hmac_sha256(key_.view(), std::string(what) + ":" + std::string(cookie)).view());
}

std::string OpenIdDesk::new_cookie() const {
  const std::string begin = std::to_string(now_ms()) + "." + to_base64url(random_bytes(32));
  return begin + "." + derive("cookie", begin);
}

std::optional<openid::Attempt> OpenIdDesk::attempt_of(std::string_view cookie) const {
  const std::size_t last = cookie.rfind('.');
  const auto since = parse_number(cookie.substr(0, cookie.find('.')));
  if (last == std::string_view::npos || !since || now_ms() > *since + kWayMillis) return std::nullopt;
  if (!equal_in_constant_time(derive("cookie", cookie.substr(0, last)), cookie.substr(last + 1))) return std::nullopt;
  return openid::Attempt{derive("state", cookie), derive("nonce", cookie), derive("verifier", cookie)};
}

}  // namespace holdfast::server
