#include "server/openid/id_token.h"

#include <gtest/gtest.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <boost/json.hpp>
#include <memory>
#include <vector>

#include "base/bytes.h"

namespace holdfast::openid {
namespace {

namespace json = boost::json;

/// An issuer's key, which signs as RFC 7515 wants it.
class Signer {
 public:
  explicit Signer(bool rsa) : rsa_(rsa), key_(rsa ? EVP_RSA_gen(2048) : EVP_EC_gen("P-256"), EVP_PKEY_free) {}

  json::object jwk(const char* name) const {
    json::object out{{"kid", name}, {"use", "sig"}, {"kty", rsa_ ? "RSA" : "EC"}};
    if (!rsa_) out["crv"] = "P-256";
    using Parts = std::vector<std::pair<const char*, const char*>>;
    const Parts parts = rsa_ ? Parts{{"n", OSSL_PKEY_PARAM_RSA_N}, {"e", OSSL_PKEY_PARAM_RSA_E}}
                             : Parts{{"x", OSSL_PKEY_PARAM_EC_PUB_X}, {"y", OSSL_PKEY_PARAM_EC_PUB_Y}};
    for (const auto& [member, parameter] : parts) {
      BIGNUM* value = nullptr;
      EVP_PKEY_get_bn_param(key_.get(), parameter, &value);
      Bytes raw(static_cast<std::size_t>(rsa_ ? BN_num_bytes(value) : 32), '\0');
      BN_bn2binpad(value, reinterpret_cast<unsigned char*>(raw.data()), static_cast<int>(raw.size()));
      BN_free(value);
      out[member] = to_base64url(raw);
    }
    return out;
  }

  std::string token(const json::object& header, const json::object& claims) const {
    const std::string text = to_base64url(json::serialize(header)) + "." + to_base64url(json::serialize(claims));
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get());
    const auto* const raw = reinterpret_cast<const unsigned char*>(text.data());
    std::size_t size = 0;
    EVP_DigestSign(context.get(), nullptr, &size, raw, text.size());
    Bytes signature(size, '\0');
    EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size, raw, text.size());
    signature.resize(size);
    return text + "." + to_base64url(rsa_ ? signature : side_by_side(signature));
  }

 private:
  static Bytes side_by_side(const Bytes& der) {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    ECDSA_SIG* const both = d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size()));
    Bytes out(64, '\0');
    auto* const to = reinterpret_cast<unsigned char*>(out.data());
    BN_bn2binpad(ECDSA_SIG_get0_r(both), to, 32);
    BN_bn2binpad(ECDSA_SIG_get0_s(both), to + 32, 32);
    ECDSA_SIG_free(both);
    return out;
  }

  bool rsa_;
  std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_;
};

const Expected kExpected{"https://login.example", "console", "n-1", 1'700'000'000'000};
const json::object kClaims{
    {"iss", "https://login.example"}, {"aud", "console"}, {"nonce", "n-1"}, {"sub", "ana"}, {"exp", 1'700'000'300}};

json::object with(json::object in, const char* name, json::value value) {
  in[name] = std::move(value);
  return in;
}

class IdToken : public testing::TestWithParam<const char*> {
 protected:
  std::string found(const json::object& header, const json::object& claims) const {
    const auto checked = check_id_token(signer_.token(header, claims), keys_, kExpected);
    return checked ? std::string(checked->at("sub").as_string()) : std::string(checked.error().slug);
  }
  Signer signer_{std::string(GetParam()) == "RS256"};
  json::object header_{{"alg", GetParam()}, {"kid", "one"}};
  json::object keys_{{"keys", json::array{Signer(true).jwk("zero"), signer_.jwk("one")}}};
};

TEST_P(IdToken, IsTakenFromTheIssuerForUs) {
  EXPECT_EQ(found(header_, kClaims), "ana");
  EXPECT_EQ(found({{"alg", GetParam()}}, kClaims), "ana") << "without a key's name any may have signed";
  EXPECT_EQ(found(header_, with(kClaims, "aud", json::array{"console"})), "ana");
  EXPECT_EQ(found(header_, with(with(kClaims, "aud", json::array{"console", "other"}), "azp", "console")), "ana");
}

TEST_P(IdToken, MayNameGoogleWithoutItsScheme) {
  const Expected google{"https://accounts.google.com", "console", "n-1", kExpected.now};
  const std::string token = signer_.token(header_, with(kClaims, "iss", "accounts.google.com"));
  EXPECT_TRUE(check_id_token(token, keys_, google));
  EXPECT_FALSE(check_id_token(token, keys_, kExpected));
  EXPECT_EQ(found(header_, with(kClaims, "iss", "login.example")), "openid.token");
}

TEST_P(IdToken, IsRefusedWhenItSaysAnythingElse) {
  for (const auto& [name, value] :
       std::initializer_list<std::pair<const char*, json::value>>{{"iss", "https://other.example"},
                                                                  {"aud", "other"},
                                                                  {"aud", json::array{"console", "other"}},
                                                                  {"aud", nullptr},
                                                                  {"azp", "other"},
                                                                  {"nonce", "n-2"},
                                                                  {"nonce", nullptr},
                                                                  {"exp", 1'699'999'900},
                                                                  {"exp", "1700000300"}}) {
    EXPECT_EQ(found(header_, with(kClaims, name, value)), "openid.token") << name << " " << value;
  }
}

TEST_P(IdToken, IsRefusedWithoutItsSignature) {
  const std::string token = signer_.token(header_, kClaims);
  const auto said = [&](const std::string& text, const json::object& keys) {
    const auto checked = check_id_token(text, keys, kExpected);
    return checked ? std::string("taken") : std::string(checked.error().slug);
  };
  const std::string body = token.substr(0, token.rfind('.') + 1);
  EXPECT_EQ(said(body, keys_), "openid.token");
  EXPECT_EQ(said(body + to_base64url(Bytes(64, '\0')), keys_), "openid.token");
  EXPECT_EQ(said("a.b", keys_), "openid.token");
  EXPECT_EQ(said("", keys_), "openid.token");
  EXPECT_EQ(said(token, {{"keys", json::array{}}}), "openid.key");
  EXPECT_EQ(said(token, {{"keys", json::array{Signer(std::string(GetParam()) == "RS256").jwk("one")}}}),
            "openid.token");
  for (const char* algorithm : {"none", "HS256", "ES512"})
    EXPECT_EQ(found(with(header_, "alg", algorithm), kClaims), "openid.token") << algorithm;
  EXPECT_EQ(found(with(header_, "kid", "two"), kClaims), "openid.key");
}

TEST_P(IdToken, IsRefusedIfItsSignatureOrKeyIsNotBase64) {
  const std::string token = signer_.token(header_, kClaims);
  const json::object key = signer_.jwk("one");
  EXPECT_TRUE(check_id_token(token + "==", keys_, kExpected));
  for (const char* damaged : {"A=AA", "AAAAA==="}) {
    EXPECT_FALSE(check_id_token(token.substr(0, token.rfind('.') + 1) + damaged, keys_, kExpected));
    for (const char* member : {key.contains("e") ? "e" : "y", "d"})
      EXPECT_FALSE(check_id_token(token, {{"keys", json::array{with(key, member, damaged)}}}, kExpected)) << member;
  }
}

INSTANTIATE_TEST_SUITE_P(Algorithms, IdToken, testing::Values("RS256", "ES256"));

}  // namespace
}  // namespace holdfast::openid
