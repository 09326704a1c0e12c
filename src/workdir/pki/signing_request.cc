#include "workdir/pki/signing_request.h"

#include <openssl/ec.h>

#include "workdir/pki/armour.h"
#include "workdir/pki/openssl.h"

namespace holdfast::pki {
namespace {

using RequestPtr = std::unique_ptr<X509_REQ, Freer<X509_REQ_free>>;

constexpr int kRsaBitsMin = 2048, kRsaBitsMax = 8192;

RequestPtr decode_request(std::string_view text) {
  std::optional<Bytes> der = from_armour("CERTIFICATE REQUEST", text);
  if (!der) der = from_armour("NEW CERTIFICATE REQUEST", text);  // RFC 7468 §7: keytool and certreq write this label
  const ByteView bytes = der ? ByteView(*der) : text;
  const auto* const begin = reinterpret_cast<const unsigned char*>(bytes.data());
  const unsigned char* at = begin;
  RequestPtr request(d2i_X509_REQ(nullptr, &at, std::ssize(bytes)));
  ERR_clear_error();
  return at == begin + bytes.size() ? std::move(request) : nullptr;
}

/// The curves of TLS 1.3 (RFC 8446 §4.2.3). RFC 5480 §2.1.1 forbids curves that are spelled out as parameters.
bool has_tls_curve(X509_REQ* request) {
  X509_ALGOR* algorithm = nullptr;
  X509_PUBKEY_get0_param(nullptr, nullptr, nullptr, &algorithm, X509_REQ_get_X509_PUBKEY(request));
  int type = 0;
  const void* value = nullptr;
  X509_ALGOR_get0(nullptr, &type, &value, algorithm);
  const int curve = type == V_ASN1_OBJECT ? OBJ_obj2nid(static_cast<const ASN1_OBJECT*>(value)) : NID_undef;
  return curve == NID_X9_62_prime256v1 || curve == NID_secp384r1 || curve == NID_secp521r1;
}

bool is_strong(X509_REQ* request, EVP_PKEY* key) {
  const int type = EVP_PKEY_get_base_id(key), bits = EVP_PKEY_get_bits(key);
  const bool is_accepted = type == EVP_PKEY_ED25519 || (type == EVP_PKEY_EC && has_tls_curve(request)) ||
                           (type == EVP_PKEY_RSA && bits >= kRsaBitsMin && bits <= kRsaBitsMax);
  if (!is_accepted) return false;
  // Refuses, for example, an RSA exponent of 1 and a modulus with a small factor.
  const std::unique_ptr<EVP_PKEY_CTX, Freer<EVP_PKEY_CTX_free>> check(EVP_PKEY_CTX_new(key, nullptr));
  return check && EVP_PKEY_public_check(check.get()) == 1;
}

}  // namespace

Result<std::string> new_tls_key() {
  const PkeyPtr key(EVP_EC_gen("P-256"));
  if (!key) return library_error("generate a key");
  return private_pem(key.get());
}

Result<std::string> make_signing_request(std::string_view private_key_pem) {
  const PkeyPtr key(PEM_read_bio_PrivateKey(reading(private_key_pem).get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  if (!key) return fail(Code::invalid, "certificate.malformed", "", "this is not a PEM private key");
  const RequestPtr request(X509_REQ_new());
  const bool made = request && X509_REQ_set_pubkey(request.get(), key.get()) == 1 &&
                    X509_REQ_sign(request.get(), key.get(), EVP_sha256()) != 0;
  if (!made) return library_error("create a signing request");
  return to_pem([&](BIO* bio) { return PEM_write_bio_X509_REQ(bio, request.get()); });
}

Result<Bytes> read_signing_request(std::string_view text) {
  if (mentions(text, "PRIVATE KEY-----")) {
    return fail(Code::invalid, "certificate.request.private", "",
                "this contains a private TLS key, which must stay with its owner; ask the owner to create a new key "
                "and send only its signing request");
  }
  const RequestPtr request = decode_request(text);
  if (!request) {
    return fail(Code::invalid, "certificate.request.malformed", "",
                "expected exactly one complete certificate signing request, in PEM or DER, as 'openssl req -new' "
                "writes it");
  }
  EVP_PKEY* const key = X509_REQ_get0_pubkey(request.get());
  const bool strong = key && is_strong(request.get(), key);
  const bool is_signed = strong && X509_REQ_verify(request.get(), key) == 1;
  ERR_clear_error();
  if (!strong) {
    return fail(Code::invalid, "certificate.request.weak", "",
                "the request's key is too weak or unsupported; use P-256, P-384, P-521, Ed25519, or RSA with 2048 to "
                "8192 bits");
  }
  if (!is_signed) {
    return fail(Code::invalid, "certificate.request.signature", "",
                "the request's signature is invalid, so it does not prove that its sender has the key; ask for a new "
                "request");
  }
  return public_der(key);
}

}  // namespace holdfast::pki
