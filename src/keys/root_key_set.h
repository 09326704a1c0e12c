#pragma once

#include <optional>
#include <string>
#include <vector>

#include "keys/pkcs11/tokens.h"
#include "vault/keys/root_key_file.h"
#include "vault/keys/root_keys.h"

namespace holdfast::keys {

/// What a token authenticates together with the root key of this id.
Bytes wrap_context(const vault::RootKeyId& id);

/// The keys of a root key file, unwrapped.
struct RootKeySet {
  struct Key {
    vault::RootKey root;
    Bytes wrapped;         ///< by the token; empty without one
    bool was_file = true;  ///< it is, or once was, stored without a token's protection
  };

  /// Errors: those of RootKeyFile::read, Uri::parse and Tokens::unwrap.
  static Result<RootKeySet> load(const std::string& path, pkcs11::Tokens& tokens);
  Result<void> save(const std::string& path) const;

  RootKeySet copy() const;
  std::vector<vault::RootKeyId> ids() const;
  const Key* find(const vault::RootKeyId& id) const;
  /// Appends the key, wrapped by the token if there is one.
  Result<void> add(vault::RootKey root, bool was_file, pkcs11::Tokens& tokens);
  bool has_former_file_key() const;

  std::optional<pkcs11::Uri> uri;  ///< of the wrapping key
  std::vector<Key> keys;           ///< oldest first
};

}  // namespace holdfast::keys
