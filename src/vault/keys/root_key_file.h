#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "vault/keys/root_keys.h"

namespace holdfast::vault {

/// The content of a root key file, which has mode 0600 or stricter. Keys are listed oldest first.
///
///     holdfast root keys 1            holdfast root keys 2
///     <id in hex> <key in base64>     <PKCS#11 URI of the wrapping key>
///                                     <id in hex> <wrapped key in base64>[ was-file]
struct RootKeyFile {
  struct Line {
    RootKeyId id;
    Bytes value;            ///< the key, or what the token made of it
    bool was_file = false;  ///< the key was once stored without the token's protection
  };

  RootKeyFile() = default;
  RootKeyFile(RootKeyFile&&) = default;
  RootKeyFile& operator=(RootKeyFile&&) = delete;
  /// Wipes the keys.
  ~RootKeyFile();

  /// Errors: those of read_file; invalid "key.file.wide", "vault.root_key.malformed".
  static Result<RootKeyFile> read(const std::string& path);
  /// Replaces the file atomically.
  Result<void> write(const std::string& path) const;

  std::string uri;  ///< empty in format 1
  std::vector<Line> lines;
};

}  // namespace holdfast::vault
