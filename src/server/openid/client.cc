#include "server/openid/client.h"

#include <algorithm>
#include <boost/json.hpp>
#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include "base/clock.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "fetch/http_client.h"
#include "server/openid/id_token.h"
#include "server/openid/subject.h"

namespace holdfast::openid {
namespace {

namespace json = boost::json;

using Steady = std::chrono::steady_clock;

/// Metadata is refreshed after an hour. While that fails, the old copy serves for up to a day.
constexpr std::chrono::hours kFreshFor{1}, kUsableFor{24};
constexpr std::chrono::seconds kRefreshTimeout{2}, kRefreshRetry{60};

std::unexpected<Error> no_issuer(const std::string& where, std::string what) {
  return fail(Code::unavailable, "openid.issuer", where, "sign-in at the issuer failed: " + std::move(what));
}

Result<fetch::Response> send_to_issuer(const fetch::Request& request, Client::Deadline deadline) {
  fetch::HttpOptions options;
  options.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Steady::now());
  if (options.timeout.count() <= 0) return no_issuer(request.url, "the issuer did not respond in time");
  options.body_bytes_max = 1u << 20;
  auto response = fetch::HttpClient(options).send(request);
  if (!response) return no_issuer(request.url, response.error().what);
  return response;
}

std::string encode(std::string_view text) {
  return boost::urls::encode({text.data(), text.size()}, boost::urls::unreserved_chars);
}

std::string form(std::initializer_list<std::pair<std::string_view, std::string_view>> members) {
  std::string out;
  for (const auto& [name, value] : members) {
    if (!out.empty()) out += '&';
    out.append(name).append("=").append(encode(value));
  }
  return out;
}

Result<json::object> object_of(const fetch::Response& response, const std::string& url) {
  if (!response.ok()) return no_issuer(url, "it returned status " + std::to_string(response.status));
  boost::system::error_code wrong;
  json::value parsed = json::parse({response.body.data(), response.body.size()}, wrong);
  if (wrong || !parsed.is_object()) return no_issuer(url, "the response is not a JSON object");
  return std::move(parsed.get_object());
}

Result<json::object> get(const std::string& url, Client::Deadline deadline) {
  HF_TRY(const fetch::Response response, send_to_issuer({"GET", url, {}, {}}, deadline));
  return object_of(response, url);
}

/// A 4xx response of the token endpoint (RFC 6749 §5.2). Its description may quote the request, so it is left out.
std::unexpected<Error> token_refusal(const fetch::Response& response, const std::string& url) {
  boost::system::error_code ignored;
  const json::value body = json::parse({response.body.data(), response.body.size()}, ignored);
  const std::string error(standard_error(body.is_object() ? json_string(body.get_object(), "error") : ""));
  const std::string said = std::to_string(response.status) + (error.empty() ? "" : " " + error);
  if (response.status == 401 || error == "invalid_client" || error == "unauthorized_client") {
    return fail(Code::unavailable, "openid.code", url,
                "the issuer rejects this client (" + said +
                    "), so nobody can sign in. Check 'client-id' and 'client-secret' (or 'client-key', 'key-id' and "
                    "'team-id') in holdfast.yaml, and whether the secret has expired; then restart the server");
  }
  return fail(Code::unauthenticated, "openid.code", url,
              "the issuer rejects the authorization code (" + said +
                  "); sign in again. If that does not help, check 'client-id' and 'client-secret' in holdfast.yaml, "
                  "and the redirect URI at the issuer");
}

/// Codes and secrets go over HTTPS, or to where the issuer itself is.
bool is_safe(std::string_view url, std::string_view issuer) {
  const auto parsed = boost::urls::parse_uri({url.data(), url.size()}),
             own = boost::urls::parse_uri({issuer.data(), issuer.size()});
  if (!parsed || !own) return false;
  return parsed->scheme() == "https" || (parsed->scheme() == own->scheme() && parsed->host() == own->host());
}

}  // namespace

/// OpenID Connect Discovery 1.0, and the keys that it names.
struct Client::Issuer {
  std::string authorization, token;
  bool takes_basic = true;  ///< of the client's secret; else in the body
  json::object keys;
  std::chrono::steady_clock::time_point read_at;
};

std::string_view standard_error(std::string_view code) {
  // RFC 6749 §4.1.2.1 and §5.2; OpenID Connect Core §3.1.2.6.
  static constexpr std::string_view kCodes[] = {
      "invalid_request",     "invalid_client",          "invalid_grant",          "invalid_scope",
      "unauthorized_client", "access_denied",           "unsupported_grant_type", "unsupported_response_type",
      "server_error",        "temporarily_unavailable", "interaction_required",   "login_required",
      "consent_required"};
  const auto* const found = std::find(std::begin(kCodes), std::end(kCodes), code);
  return found == std::end(kCodes) ? std::string_view() : *found;
}

Result<std::shared_ptr<const Client::Issuer>> Client::issuer(Deadline deadline) {
  const auto now = Steady::now();
  std::shared_ptr<const Issuer> cached;
  {
    const std::lock_guard lock(mutex_);
    if (known_ && now < known_->read_at + kUsableFor) cached = known_;
    if (cached && now < refresh_at_) return cached;
    refresh_at_ = now + kRefreshRetry;  // this call refreshes; the others use the cache meanwhile
  }
  if (!cached) return discover(deadline);
  return discover(std::min(deadline, now + kRefreshTimeout)).value_or(cached);
}

Result<std::shared_ptr<const Client::Issuer>> Client::discover(Deadline deadline) {
  std::string url = settings_.issuer;
  while (url.ends_with('/')) url.pop_back();
  url += "/.well-known/openid-configuration";
  HF_TRY(const json::object document, get(url, deadline));
  if (json_string(document, "issuer") != settings_.issuer) {
    return no_issuer(url,
                     "it identifies itself as '" + json_string(document, "issuer").substr(0, 200) +
                         "', and 'issuer' in holdfast.yaml must be the same; for Entra, name one tenant by its id");
  }
  auto out = std::make_shared<Issuer>();
  out->authorization = json_string(document, "authorization_endpoint");
  out->token = json_string(document, "token_endpoint");
  const std::string keys = json_string(document, "jwks_uri");
  for (const std::string& endpoint : {out->authorization, out->token, keys}) {
    if (!is_safe(endpoint, settings_.issuer)) return no_issuer(url, "an address that it names is missing or not HTTPS");
  }
  if (const json::value* const ways = document.if_contains("token_endpoint_auth_methods_supported");
      ways && ways->is_array()) {
    out->takes_basic = false;
    for (const json::value& way : ways->get_array()) out->takes_basic |= way == "client_secret_basic";
  }
  HF_TRY(out->keys, get(keys, deadline));
  out->read_at = Steady::now();
  const std::lock_guard lock(mutex_);
  refresh_at_ = out->read_at + kFreshFor;
  known_ = std::move(out);
  return known_;
}

Result<std::string> Client::authorization_url(const Attempt& attempt, Deadline deadline) {
  HF_CHECK(check_subject_claim(settings_.subject));
  HF_TRY(const auto at, issuer(deadline));
  const std::string challenge = to_base64url(sha256(attempt.verifier).view());
  return at->authorization + (at->authorization.find('?') == std::string::npos ? "?" : "&") +
         form({{"response_type", "code"},
               {"scope", settings_.scope.empty() ? scope_for(settings_.subject) : std::string_view(settings_.scope)},
               {"client_id", settings_.client_id},
               {"redirect_uri", settings_.redirect_uri},
               {"state", attempt.state},
               {"nonce", attempt.nonce},
               {"code_challenge", challenge},
               {"code_challenge_method", "S256"}}) +
         (settings_.form_post ? "&response_mode=form_post" : "");
}

Result<std::string> Client::id_token(const Issuer& at, const std::string& code, const Attempt& attempt,
                                     Deadline deadline) const {
  fetch::Request request{"POST", at.token, {{"Content-Type", "application/x-www-form-urlencoded"}}, {}};
  request.body = form({{"grant_type", "authorization_code"},
                       {"code", code},
                       {"redirect_uri", settings_.redirect_uri},
                       {"code_verifier", attempt.verifier}});
  std::string secret = settings_.client_secret;
  if (settings_.client_key) {
    HF_TRY(secret, settings_.client_key->secret(settings_.client_id, settings_.issuer, SystemClock().now()));
  }
  if (!secret.empty() && at.takes_basic) {  // RFC 6749 §2.3.1
    request.headers.emplace_back("Authorization",
                                 "Basic " + to_base64(encode(settings_.client_id) + ":" + encode(secret)));
  } else {
    request.body += "&" + form({{"client_id", settings_.client_id}});
    if (!secret.empty()) request.body += "&" + form({{"client_secret", secret}});
  }
  HF_TRY(const fetch::Response response, send_to_issuer(request, deadline));
  if (response.status >= 400 && response.status < 500) return token_refusal(response, at.token);
  HF_TRY(const json::object tokens, object_of(response, at.token));
  return json_string(tokens, "id_token");
}

Result<std::string> Client::subject(const std::string& code, const Attempt& attempt, Deadline deadline) {
  HF_TRY(auto at, issuer(deadline));
  HF_TRY(const std::string token, id_token(*at, code, attempt, deadline));
  const Expected expected{settings_.issuer, settings_.client_id, attempt.nonce, SystemClock().now()};
  auto claims = check_id_token(token, at->keys, expected);
  if (!claims && is_of_unknown_key(claims.error())) {  // it has new ones
    HF_TRY(at, discover(deadline));
    claims = check_id_token(token, at->keys, expected);
  }
  if (!claims) return std::unexpected<Error>(claims.error());
  return subject_in(*claims, settings_.subject);
}

}  // namespace holdfast::openid
