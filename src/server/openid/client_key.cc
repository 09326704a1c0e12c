#include "server/openid/client_key.h"

#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <array>
#include <boost/json.hpp>

#include "base/bytes.h"

namespace holdfast::openid {
namespace {

constexpr std::int64_t kSecretSeconds = 300, kBackdatedSeconds = 60;
constexpr int kCoordinateBytes = 32;

/// r and s side by side (RFC 7518 §3.4). Empty if OpenSSL fails.
std::string sign_es256(EVP_PKEY* key, std::string_view text) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::array<unsigned char, 80> der{};
  std::size_t size = der.size();
  if (!context || EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key) != 1 ||
      EVP_DigestSign(context.get(), der.data(), &size, reinterpret_cast<const unsigned char*>(text.data()),
                     text.size()) != 1) {
    return {};
  }
  const unsigned char* from = der.data();
  const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> pair(
      d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(size)), ECDSA_SIG_free);
  if (!pair) return {};
  std::array<unsigned char, std::size_t{2} * kCoordinateBytes> out{};
  BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), out.data(), kCoordinateBytes);
  BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), out.data() + kCoordinateBytes, kCoordinateBytes);
  return {out.begin(), out.end()};
}

}  // namespace

Result<ClientKey> ClientKey::parse(std::string_view pem, std::string key_id, std::string team_id) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> source(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                         BIO_free);
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  ClientKey out;
  out.key_.reset(source ? PEM_read_bio_PrivateKey(source.get(), nullptr, no_passphrase, nullptr) : nullptr,
                 EVP_PKEY_free);
  std::array<char, 32> curve{};
  if (!out.key_ || EVP_PKEY_get_group_name(out.key_.get(), curve.data(), curve.size(), nullptr) != 1 ||
      std::string_view(curve.data()) != "prime256v1") {
    ERR_clear_error();
    return fail(Code::invalid, "openid.client-key", "",
                "this is not an unencrypted P-256 private key in PEM; use the .p8 file as Apple issued it");
  }
  out.key_id_ = std::move(key_id);
  out.team_id_ = std::move(team_id);
  return out;
}

Result<std::string> ClientKey::secret(const std::string& client_id, const std::string& issuer, UnixMillis now) const {
  const auto part = [](const boost::json::object& members) { return to_base64url(boost::json::serialize(members)); };
  const std::int64_t seconds = now / 1000;
  // The members are those of Apple's page "Creating a client secret". Our clock may be ahead of the issuer's.
  const std::string text = part({{"alg", "ES256"}, {"kid", key_id_}}) + "." +
                           part({{"iss", team_id_},
                                 {"iat", seconds - kBackdatedSeconds},
                                 {"exp", seconds + kSecretSeconds},
                                 {"aud", issuer},
                                 {"sub", client_id}});
  const std::string signature = sign_es256(key_.get(), text);
  if (signature.empty()) return fail(Code::internal, "openid.client-key", "", "the client secret could not be signed");
  return text + "." + to_base64url(signature);
}

}  // namespace holdfast::openid
