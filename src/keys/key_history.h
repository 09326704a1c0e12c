#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "keys/root_key_set.h"

namespace holdfast::keys {

/// What a cluster's leader publishes about its root keys, so that the other servers can follow a rotation, even one
/// that was away for several.
///
/// Without a token, each key is encrypted under the one before it. With a token, a key is published only as the token
/// wrapped it, so a root key that once was a file does not lead to it.
class KeyHistory {
 public:
  /// corrupt "keys.history.malformed".
  static Result<KeyHistory> decode(ByteView bytes);
  Bytes encode() const;

  /// Makes the keys of `after` the current ones, and retires all others, those of `before` included.
  void record(const RootKeySet& before, const RootKeySet& after);

  /// Returns `own` with the current keys and without the retired ones, or nothing if that is no change. Keys that the
  /// history does not know are never dropped. Errors: those of the token; invalid "vault.root_key.missing".
  Result<std::optional<RootKeySet>> follow(const RootKeySet& own, pkcs11::Tokens& tokens) const;

 private:
  enum class Envelope : std::uint8_t { none, under_parent, by_token };
  struct Entry {
    vault::RootKeyId id, parent;
    Envelope envelope = Envelope::none;
    bool is_current = false, was_file = true;
    Bytes sealed;
  };
  const Entry* find(const vault::RootKeyId& id) const;
  /// `own` and every key that it leads to without a token.
  RootKeySet reachable_from(const RootKeySet& own) const;

  std::vector<Entry> entries_;  ///< oldest first
};

}  // namespace holdfast::keys
