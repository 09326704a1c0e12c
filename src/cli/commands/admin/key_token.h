#pragma once

#include <optional>
#include <string>

#include "base/note.h"
#include "base/result.h"

namespace CLI {
class App;
}

namespace holdfast::cli {

struct Session;

/// PKCS#11 URIs as the command line gives them. A key without one is a file.
struct TokenOptions {
  std::optional<std::string> both, root_key, log_key;
};
/// --token, --root-key and --log-key.
void add_token_options(CLI::App& command, TokenOptions& options);
/// invalid "hsm.uri".
Result<void> check_token_options(const TokenOptions& options);

/// Writes the root key file and the log key file of a new working directory. Returns the log's public key.
Result<VerifierKey> create_server_keys(const std::string& root_keys, const std::string& log_key,
                                       const std::string& origin, const TokenOptions& options);

/// The public key of a private key file, or of a file that names a key in a token. It does not call the token.
Result<VerifierKey> load_public_part(const std::string& path);

/// `token move` and `token login`, of the group `key`.
void add_key_token(CLI::App& group, Session& session);

}  // namespace holdfast::cli
