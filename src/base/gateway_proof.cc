#include "base/gateway_proof.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <memory>

namespace holdfast {
namespace {

/// What TLS 1.3 signs begins with 64 spaces (RFC 8446, 4.4.3), so no handshake yields this signature.
constexpr std::string_view kProofMessage = "holdfast gateway proof 1";

using DigestContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

const unsigned char* unsigned_data(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

}  // namespace

Result<std::string> make_gateway_proof(std::string_view private_key_pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(private_key_pem.data(), static_cast<int>(private_key_pem.size())), BIO_free);
  pem_password_cb* const no_passphrase = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(text.get(), nullptr, no_passphrase, nullptr), EVP_PKEY_free);
  const DigestContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  Bytes signature(key ? static_cast<std::size_t>(EVP_PKEY_get_size(key.get())) : 0, '\0');
  std::size_t size = signature.size();
  if (!key || EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     unsigned_data(kProofMessage), kProofMessage.size()) != 1) {
    ERR_clear_error();
    return fail(Code::invalid, "gateway.key", "", "expected the gateway's private key in PEM format, not encrypted");
  }
  signature.resize(size);
  return to_base64url(signature);
}

bool is_gateway_proof(std::string_view proof, ByteView certificate_der) {
  const auto signature = from_base64url(proof);
  const unsigned char* at = unsigned_data(certificate_der);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(d2i_X509(nullptr, &at, std::ssize(certificate_der)),
                                                                X509_free);
  const DigestContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool is_valid =
      signature && certificate &&
      EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, X509_get0_pubkey(certificate.get())) == 1 &&
      EVP_DigestVerify(context.get(), unsigned_data(*signature), signature->size(), unsigned_data(kProofMessage),
                       kProofMessage.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace holdfast
