#pragma once

#include <string>

#include "base/note.h"
#include "keys/pkcs11/tokens.h"
#include "keys/token_log_key.h"

// Puts keys into tokens, for a new working directory or an existing one. A URI that names no key gets a label that
// starts with "holdfast-root-" or "holdfast-log-". An existing key of the given name is used, and never replaced.
namespace holdfast::keys {

/// Generates the key in the token, and writes the file that names it.
Result<VerifierKey> create_log_key(const std::string& path, const std::string& origin, const pkcs11::Uri& uri,
                                   pkcs11::Tokens& tokens);
/// Writes a file with one new root key that the token wraps. `log` gives the default label.
Result<void> create_root_keys(const std::string& path, const VerifierKey& log, const pkcs11::Uri& uri,
                              pkcs11::Tokens& tokens);

/// Imports the log key, and proves that the token signs with it. The caller writes the file.
Result<TokenLogKey> import_log_key(const SigningKey& key, const pkcs11::Uri& uri, pkcs11::Tokens& tokens);
/// The same for a key that is in a token already. It cannot be read, so the token of `uri` must have a copy.
Result<TokenLogKey> find_log_key(const TokenLogKey& key, const pkcs11::Uri& uri, pkcs11::Tokens& tokens);
/// Replaces the file by one with the same root keys, wrapped by the token. The caller holds lock_root_key_file().
/// Returns the wrapping key's URI. After an error the file is unchanged.
Result<pkcs11::Uri> move_root_keys(const std::string& path, const VerifierKey& log, const pkcs11::Uri& uri,
                                   pkcs11::Tokens& tokens);

}  // namespace holdfast::keys
