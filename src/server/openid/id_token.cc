#include "server/openid/id_token.h"

#include <cjose/cjose.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "base/json_access.h"

namespace holdfast::openid {
namespace {

namespace json = boost::json;

constexpr std::size_t kTokenBytesMax = 64u << 10;
constexpr UnixMillis kSkewMillis = 60'000;

std::unexpected<Error> wrong(std::string what) {
  return fail(Code::unauthenticated, "openid.token", "", "the issuer's ID token is not valid: " + std::move(what));
}

/// cjose 0.6.2 aborts the process on some text with a misplaced '=', so it gets only what passes here.
bool is_base64url(std::string_view text) {
  return from_base64url(text.substr(0, text.find_last_not_of('=') + 1)).has_value();
}

/// These are all the members that cjose decodes, including those of a private key.
bool is_decodable(const json::object& jwk) {
  constexpr std::array kNumbers{"n", "e", "x", "y", "d", "p", "q", "dp", "dq", "qi"};
  return std::ranges::all_of(kNumbers, [&](const char* name) { return is_base64url(json_string(jwk, name)); });
}

/// RFC 7518 asks for RSA of 2048 bits at least (§3.3), and for P-256 (§3.4). cjose checks neither.
bool is_allowed_key(const json::object& jwk, bool is_rsa) {
  if (json_string(jwk, "kty") != (is_rsa ? "RSA" : "EC") || json_string(jwk, "use") == "enc") return false;
  if (!is_decodable(jwk)) return false;
  if (!is_rsa) return json_string(jwk, "crv") == "P-256";
  Bytes modulus = from_base64url(json_string(jwk, "n")).value_or("");
  modulus.erase(0, modulus.find_first_not_of('\0'));
  return modulus.size() <= 1024 && (modulus.size() > 256 || (modulus.size() == 256 && modulus >= "\x80"));
}

std::optional<json::object> parse_part(std::string_view part) {
  const auto bytes = from_base64url(part);
  if (!bytes) return std::nullopt;
  boost::system::error_code failed;
  json::value parsed = json::parse({bytes->data(), bytes->size()}, failed);
  if (failed || !parsed.is_object()) return std::nullopt;
  return std::move(parsed.get_object());
}

/// Did a key of the set sign it? A header without a key's name may mean any.
Result<void> check_signature(const json::object& header, std::string_view token, const json::object& keys) {
  const std::string algorithm = json_string(header, "alg"), name = json_string(header, "kid");
  const bool is_rsa = algorithm == "RS256";
  if (!is_rsa && algorithm != "ES256") return wrong("it is signed with neither RS256 nor ES256");
  if (header.contains("crit")) return wrong("its header requires unsupported extensions");
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> signed_token(
      cjose_jws_import(token.data(), token.size(), nullptr), cjose_jws_release);
  if (!signed_token) return wrong("it is not a signed token");
  bool found = false;
  for (const json::value& each : json_items(keys, "keys")) {
    if (!each.is_object() || !is_allowed_key(each.get_object(), is_rsa)) continue;
    if (!name.empty() && json_string(each, "kid") != name) continue;
    const std::string text = json::serialize(each);
    const std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)> key(
        cjose_jwk_import(text.data(), text.size(), nullptr), cjose_jwk_release);
    if (!key) continue;
    found = true;
    if (cjose_jws_verify(signed_token.get(), key.get(), nullptr)) return {};
  }
  if (found) return wrong("its signature is wrong");
  return fail(Code::unauthenticated, "openid.key", "", "the issuer publishes no key that matches its ID token");
}

bool is_for(const json::object& claims, std::string_view client_id) {
  const json::value* const audience = claims.if_contains("aud");
  if (!audience) return false;
  const std::string by = json_string(claims, "azp");
  if (claims.contains("azp") && by != client_id) return false;
  if (audience->is_string()) return std::string_view(audience->get_string()) == client_id;
  if (!audience->is_array()) return false;
  const auto& all = audience->get_array();
  const bool named = std::ranges::any_of(all, [&](const json::value& each) {
    return each.is_string() && std::string_view(each.get_string()) == client_id;
  });
  return named && (all.size() == 1 || !by.empty());
}

/// Seconds since 1970; may have a fraction (RFC 7519 §2).
std::optional<double> seconds_at(const json::object& claims, std::string_view name) {
  const json::value* const value = claims.if_contains(name);
  if (!value || !value->is_number()) return std::nullopt;
  return value->to_number<double>();
}

}  // namespace

Result<json::object> check_id_token(std::string_view token, const json::object& keys, const Expected& expected) {
  const std::size_t first = token.find('.'), second = token.rfind('.');
  if (token.size() > kTokenBytesMax || first == std::string_view::npos || first == second ||
      token.substr(first + 1, second - first - 1).find('.') != std::string_view::npos) {
    return wrong("it is not a signed token");
  }
  const auto header = parse_part(token.substr(0, first));
  auto claims = parse_part(token.substr(first + 1, second - first - 1));
  if (!header || !claims || !is_base64url(token.substr(second + 1))) return wrong("it is not a signed token");
  HF_CHECK(check_signature(*header, token, keys));
  const std::string issuer = json_string(*claims, "iss");
  // Google documents both spellings (Core §15.6.2).
  const bool is_google =
      expected.issuer == "https://accounts.google.com" && "https://" + std::string(issuer) == expected.issuer;
  if (issuer != expected.issuer && !is_google) return wrong("it names another issuer");
  if (!is_for(*claims, expected.client_id)) return wrong("it is for another client");
  const auto end = seconds_at(*claims, "exp");
  if (!end || *end * 1000 + kSkewMillis <= static_cast<double>(expected.now)) {
    return wrong("it has expired; check the clocks of this server and the issuer");
  }
  if (expected.nonce.empty() || json_string(*claims, "nonce") != expected.nonce)
    return wrong("it belongs to another sign-in");
  return std::move(*claims);
}

}  // namespace holdfast::openid
