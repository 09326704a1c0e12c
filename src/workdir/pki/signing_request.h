// Certificate signing requests (PKCS #10, RFC 2986).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::pki {

inline constexpr std::size_t kSigningRequestBytesMax = 64u << 10;

/// A new private key on P-256, in PEM. The caller wipes it.
Result<std::string> new_tls_key();
/// A request for that key, in PEM. Errors: invalid "certificate.malformed".
Result<std::string> make_signing_request(std::string_view private_key_pem);
/// The public key of a request in PEM or DER, as a SubjectPublicKeyInfo in DER. The names and extensions that it asks
/// for are ignored. Errors: invalid "certificate.request.malformed", ".private", ".signature", ".weak".
Result<Bytes> read_signing_request(std::string_view text);

}  // namespace holdfast::pki
