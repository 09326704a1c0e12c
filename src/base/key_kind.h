// Several kinds of files are called NAME.key, so an error about one says which kind it is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast {

enum class KeyKind : std::uint8_t {
  signing_key,
  verifier_key,
  tls_key,
  certificate,
  signing_request,
  root_keys,
  invitation,
};

/// Does the file hold this kind? A PEM file can hold several. A pipe is not read, and holds none.
bool holds_key_kind(const std::string& path, KeyKind kind);
/// "this is a TLS private key, …; expected a private signing key, …", if the file holds another known kind instead.
std::optional<std::string> wrong_key_kind(const std::string& path, KeyKind wanted);

}  // namespace holdfast
