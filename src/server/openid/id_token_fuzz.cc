#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <memory>

#include "base/bytes.h"
#include "server/openid/id_token.h"
#include "server/openid/subject.h"

namespace holdfast::openid {
namespace {

namespace json = boost::json;

constexpr int kNumberBytes = 32;

Bytes padded(const BIGNUM* number) {
  Bytes out(kNumberBytes, '\0');
  HF_ASSERT(BN_bn2binpad(number, reinterpret_cast<unsigned char*>(out.data()), kNumberBytes) == kNumberBytes);
  return out;
}

/// Signs any text with ES256, so that a mutated token gets past the check of its signature.
class Issuer {
 public:
  Issuer() {
    const json::object jwk{{"kid", "fuzz"},
                           {"kty", "EC"},
                           {"crv", "P-256"},
                           {"x", coordinate(OSSL_PKEY_PARAM_EC_PUB_X)},
                           {"y", coordinate(OSSL_PKEY_PARAM_EC_PUB_Y)}};
    keys_["keys"].emplace_array().emplace_back(jwk);
  }

  const json::object& keys() const { return keys_; }

  std::string token(ByteView header, ByteView claims) const {
    const std::string text = to_base64url(header) + "." + to_base64url(claims);
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    std::array<unsigned char, 80> der{};
    std::size_t size = der.size();
    HF_ASSERT(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1);
    HF_ASSERT(EVP_DigestSign(context.get(), der.data(), &size, reinterpret_cast<const unsigned char*>(text.data()),
                             text.size()) == 1);
    const unsigned char* at = der.data();
    const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> signature(
        d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size)), ECDSA_SIG_free);
    HF_ASSERT(signature != nullptr);
    return text + "." +
           to_base64url(padded(ECDSA_SIG_get0_r(signature.get())) + padded(ECDSA_SIG_get0_s(signature.get())));
  }

 private:
  std::string coordinate(const char* name) const {
    BIGNUM* number = nullptr;
    HF_ASSERT(EVP_PKEY_get_bn_param(key_.get(), name, &number) == 1);
    std::string out = to_base64url(padded(number));
    BN_free(number);
    return out;
  }

  std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_{EVP_EC_gen("P-256"), EVP_PKEY_free};
  json::object keys_;
};

ByteView take_line(ByteView& rest) {
  const ByteView line = rest.substr(0, rest.find('\n'));
  rest.remove_prefix(std::min(rest.size(), line.size() + 1));
  return line;
}

/// The input has three lines of JSON: a header, the claims, and a key set. It is also tried as a token as it stands.
void check_input(ByteView input) {
  static const Issuer issuer;
  const Expected expected{"https://issuer.example", "console", "nonce-1", 1'800'000'000'000};
  HF_ASSERT(!check_id_token(input, issuer.keys(), expected));

  const ByteView header = take_line(input);
  const std::string token = issuer.token(header, take_line(input));
  if (const auto claims = check_id_token(token, issuer.keys(), expected)) {
    HF_ASSERT(claims->at("iss") == "https://issuer.example" && claims->at("nonce") == "nonce-1");
    HF_ASSERT(claims->contains("aud") && claims->at("exp").is_number());
    for (const char* claim : {"sub", "oid", "email", "phone_number", "customer"}) {
      const auto subject = subject_in(*claims, claim);
      HF_ASSERT(!subject || !subject->empty());
    }
  }

  // No key set of the input has the issuer's key, which is new in each process.
  boost::system::error_code failed;
  const json::value keys = json::parse({input.data(), input.size()}, failed);
  if (!failed && keys.is_object()) HF_ASSERT(!check_id_token(token, keys.get_object(), expected));
}

}  // namespace
}  // namespace holdfast::openid

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  holdfast::openid::check_input({reinterpret_cast<const char*>(data), size});
  return 0;
}
