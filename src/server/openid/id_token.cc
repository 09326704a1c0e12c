#include "server/openid/id_token.h"

#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "base/json_access.h"

namespace holdfast::openid {
namespace {

namespace json = boost::json;

constexpr std::size_t kTokenBytesMax = 64u << 10;
constexpr UnixMillis kSkewMillis = 60'000;

struct Free {
  void operator()(EVP_PKEY* p) const { EVP_PKEY_free(p); }
  void operator()(EVP_PKEY_CTX* p) const { EVP_PKEY_CTX_free(p); }
  void operator()(EVP_MD_CTX* p) const { EVP_MD_CTX_free(p); }
  void operator()(OSSL_PARAM_BLD* p) const { OSSL_PARAM_BLD_free(p); }
  void operator()(OSSL_PARAM* p) const { OSSL_PARAM_free(p); }
  void operator()(BIGNUM* p) const { BN_free(p); }
  void operator()(ECDSA_SIG* p) const { ECDSA_SIG_free(p); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;

tl::unexpected<Error> wrong(std::string what) {
  return fail(Code::unauthenticated, "openid.token", "", "the issuer's ID token is not valid: " + std::move(what));
}

const unsigned char* raw(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
Owned<BIGNUM> number(ByteView bytes) {
  return Owned<BIGNUM>(BN_bin2bn(raw(bytes), static_cast<int>(bytes.size()), nullptr));
}

Owned<EVP_PKEY> make_key(const char* type, OSSL_PARAM_BLD* parts) {
  const Owned<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(parts));
  const Owned<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  const bool good = parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1 &&
                    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
  return Owned<EVP_PKEY>(good ? key : nullptr);
}

/// RFC 7518 §6.3: RSA, of 2048 bits at least (§3.3).
Owned<EVP_PKEY> rsa_key(const json::object& jwk) {
  const auto n = from_base64url(json_string(jwk, "n")), e = from_base64url(json_string(jwk, "e"));
  const Owned<OSSL_PARAM_BLD> parts(OSSL_PARAM_BLD_new());
  if (!n || !e || !parts) return nullptr;
  const auto modulus = number(*n), exponent = number(*e);
  if (!modulus || !exponent || BN_num_bits(modulus.get()) < 2048 || BN_num_bits(modulus.get()) > 8192 ||
      OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) != 1) {
    return nullptr;
  }
  return make_key("RSA", parts.get());
}

/// RFC 7518 §6.2: a point on P-256.
Owned<EVP_PKEY> ec_key(const json::object& jwk) {
  const auto x = from_base64url(json_string(jwk, "x")), y = from_base64url(json_string(jwk, "y"));
  const Owned<OSSL_PARAM_BLD> parts(OSSL_PARAM_BLD_new());
  if (json_string(jwk, "crv") != "P-256" || !x || !y || x->size() != 32 || y->size() != 32 || !parts) return nullptr;
  const std::string point = "\x04" + *x + *y;
  if (OSSL_PARAM_BLD_push_utf8_string(parts.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(parts.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) != 1) {
    return nullptr;
  }
  return make_key("EC", parts.get());
}

/// JWS has r and s side by side (RFC 7518 §3.4), OpenSSL wants them in DER.
std::string der_of(ByteView signature) {
  const Owned<ECDSA_SIG> both(ECDSA_SIG_new());
  if (signature.size() != 64 || !both) return {};
  auto r = number(signature.substr(0, 32)), s = number(signature.substr(32));
  if (!r || !s || ECDSA_SIG_set0(both.get(), r.get(), s.get()) != 1) return {};
  static_cast<void>(r.release()), static_cast<void>(s.release());  // it has them
  unsigned char* der = nullptr;
  const int size = i2d_ECDSA_SIG(both.get(), &der);
  if (size <= 0) return {};
  std::string out(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size));
  OPENSSL_free(der);
  return out;
}

bool verifies(EVP_PKEY* key, ByteView signed_text, ByteView signature) {
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new());
  return context && EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key) == 1 &&
         EVP_DigestVerify(context.get(), raw(signature), signature.size(), raw(signed_text), signed_text.size()) == 1;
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
Result<void> check_signature(const json::object& header, ByteView signed_text, ByteView signature,
                             const json::object& keys) {
  const std::string algorithm = json_string(header, "alg"), name = json_string(header, "kid");
  const bool is_rsa = algorithm == "RS256";
  if (!is_rsa && algorithm != "ES256") return wrong("it is signed with neither RS256 nor ES256");
  if (header.contains("crit")) return wrong("its header requires unsupported extensions");
  const std::string der = is_rsa ? std::string() : der_of(signature);
  bool found = false;
  for (const json::value& each : json_items(keys, "keys")) {
    const json::object* const jwk = each.if_object();
    if (!jwk || json_string(*jwk, "kty") != (is_rsa ? "RSA" : "EC") || json_string(*jwk, "use") == "enc") continue;
    if (!name.empty() && json_string(*jwk, "kid") != name) continue;
    const auto key = is_rsa ? rsa_key(*jwk) : ec_key(*jwk);
    if (!key) continue;
    found = true;
    if (verifies(key.get(), signed_text, is_rsa ? signature : ByteView(der))) return {};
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
  const auto signature = from_base64url(token.substr(second + 1));
  if (!header || !claims || !signature) return wrong("it is not a signed token");
  HF_CHECK(check_signature(*header, token.substr(0, second), *signature, keys));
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
