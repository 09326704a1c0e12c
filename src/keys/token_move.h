#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/note.h"
#include "base/result.h"
#include "keys/pkcs11/uri.h"

namespace holdfast::keys {

/// Where the server's keys are to be kept. A key without a URI is a file.
struct TokenUris {
  std::optional<pkcs11::Uri> root, log;
  bool is_log_optional = false;  ///< the log key stays a file if the token cannot hold it
};

/// Receives a warning for the user.
using Warn = std::function<void(std::string_view text)>;

/// A key file that a move replaces, with what it held before.
struct MovedFile {
  std::string path, before, after;
  std::string uri;  ///< of its key in the token; empty if the file was not moved

  explicit MovedFile(std::string file) : path(std::move(file)) {}
  ~MovedFile();
  MovedFile(const MovedFile&) = delete;
  MovedFile& operator=(const MovedFile&) = delete;
};

/// Where a running server says that its keys are, in the form of MovedFile::uri.
struct KeysInUse {
  std::string root, log;
};

/// Moves the root keys and the log key into a token, and can undo that.
class TokenMove {
 public:
  /// Opens a log key that is in its file, asking for the passphrase if necessary.
  using LoadKey = std::function<Result<SigningKey>(const std::string& path)>;

  TokenMove(std::string root_keys, std::string log_key, TokenUris uris);

  /// Both files are replaced, or neither.
  Result<void> replace_files(const LoadKey& load_key, const Warn& warn);
  /// True if the server uses every key that was moved.
  bool is_adopted(const KeysInUse& in_use) const;
  /// Restores the files of the moved keys that the server does not use, and returns their paths.
  Result<std::vector<std::string>> undo_pending(const KeysInUse& in_use) const;

  const MovedFile& root() const { return root_; }
  const MovedFile& log() const { return log_; }

 private:
  const TokenUris uris_;
  MovedFile root_, log_;
};

/// Writes the root key file and the log key file of a new working directory. Returns the log's public key.
Result<VerifierKey> create_server_keys(const std::string& root_keys, const std::string& log_key,
                                       const std::string& origin, const TokenUris& uris, const Warn& warn);

/// One URI for each token that the two key files name.
Result<std::vector<pkcs11::Uri>> uris_in_key_files(const std::string& root_keys, const std::string& log_key);

}  // namespace holdfast::keys
