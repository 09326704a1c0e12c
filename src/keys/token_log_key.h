#pragma once

#include <optional>
#include <string>

#include "base/note.h"
#include "keys/pkcs11/tokens.h"

namespace holdfast::keys {

/// A log key that is in a token. Its file has three lines: kTokenKeyHeading, the verifier key, and the PKCS#11 URI.
struct TokenLogKey {
  VerifierKey verifier;
  pkcs11::Uri uri;

  /// Nothing if the file is of another kind. Errors: those of read_file and Uri::parse; invalid "key.file.wide",
  /// "key.file.malformed".
  static Result<std::optional<TokenLogKey>> read(const std::string& path);
  /// Replaces the file atomically.
  Result<void> write(const std::string& path) const;

  /// Verifies the token's signature before it returns it: invalid "hsm.key.other".
  Result<Bytes> sign(pkcs11::Tokens& tokens, ByteView message) const;
  /// Proves that the token holds the private key, by a signature over a text that is no note.
  Result<pkcs11::KeyFacts> check(pkcs11::Tokens& tokens) const;
};

}  // namespace holdfast::keys
