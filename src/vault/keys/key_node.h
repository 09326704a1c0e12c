#pragma once

#include <array>
#include <bitset>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/secret.h"

namespace holdfast::vault {

/// An inner node of the key tree: the keys of its 256 children. A slot has several keys only while its child is being
/// re-encrypted, or after that was interrupted. Immutable.
class KeyNode {
 public:
  static constexpr std::size_t kSlots = 256;
  using Slots = std::bitset<kSlots>;

  static KeyNode random();
  /// Returns nothing unless `plain` is a result of encode().
  static std::optional<KeyNode> decode(ByteView plain);
  /// For each slot, the number of keys (varint) and the keys. The caller wipes the result.
  Bytes encode() const;

  /// Newest first; never empty.
  std::span<const Key256> keys(std::uint8_t slot) const {
    return std::span(keys_).subspan(starts_[slot], starts_[slot + 1u] - starts_[slot]);
  }
  KeyNode with_new_keys(const Slots& slots) const;
  KeyNode without_old_keys(const Slots& slots) const;

 private:
  KeyNode() = default;

  std::vector<Key256> keys_;
  std::array<std::size_t, kSlots + 1> starts_{};  ///< where each slot begins in keys_
};

/// As `unseal`, with whichever of `keys` fits.
[[nodiscard]] bool unseal_with_any(std::span<const Key256> keys, ByteView aad, ByteView sealed, Bytes& out);

}  // namespace holdfast::vault
