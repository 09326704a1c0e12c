// Owners of OpenSSL's objects, for this library only.
#pragma once

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::pki {

template <auto Free>
struct Freer {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using BioPtr = std::unique_ptr<BIO, Freer<BIO_free_all>>;
using PkeyPtr = std::unique_ptr<EVP_PKEY, Freer<EVP_PKEY_free>>;

inline std::unexpected<Error> library_error(std::string_view doing) {
  std::array<char, 256> text{};
  ERR_error_string_n(ERR_get_error(), text.data(), text.size());
  ERR_clear_error();
  return fail(Code::internal, "certificate.library", "", fmt::format("cannot {}: {}", doing, text.data()));
}

template <class Write>
Result<std::string> to_pem(Write write) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  if (!bio || write(bio.get()) != 1) return library_error("write PEM");
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return std::string(data, static_cast<std::size_t>(size));
}

inline Result<std::string> private_pem(EVP_PKEY* key) {
  return to_pem(
      [&](BIO* bio) { return PEM_write_bio_PKCS8PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr); });
}

inline BioPtr reading(std::string_view bytes) {
  return BioPtr(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

/// The SubjectPublicKeyInfo in DER; empty for a key that OpenSSL cannot read.
inline Bytes public_der(const EVP_PKEY* key) {
  unsigned char* der = nullptr;
  const int size = key ? i2d_PUBKEY(key, &der) : 0;
  Bytes out = size > 0 ? Bytes(reinterpret_cast<const char*>(der), static_cast<std::size_t>(size)) : Bytes();
  OPENSSL_free(der);
  ERR_clear_error();
  return out;
}

}  // namespace holdfast::pki
