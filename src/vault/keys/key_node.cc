#include "vault/keys/key_node.h"

#include <algorithm>

#include "vault/keys/cipher.h"

namespace holdfast::vault {

KeyNode KeyNode::random() { return KeyNode().with_new_keys(Slots().set()); }

std::optional<KeyNode> KeyNode::decode(ByteView plain) {
  KeyNode out;
  out.keys_.reserve(plain.size() / Key256::kSize);
  ByteReader reader(plain);
  for (std::size_t slot = 0; slot < kSlots; ++slot) {
    const std::uint64_t count = reader.varint();
    if (count == 0) return std::nullopt;
    for (std::uint64_t i = 0; i < count; ++i) {
      auto key = Key256::from(reader.take(Key256::kSize));
      if (!key) return std::nullopt;
      out.keys_.push_back(std::move(*key));
    }
    out.starts_[slot + 1] = out.keys_.size();
  }
  if (!reader.done()) return std::nullopt;
  return out;
}

Bytes KeyNode::encode() const {
  Bytes out;
  // A string that grew would leave keys in freed memory. A count never takes more bytes than it counts keys.
  out.reserve(keys_.size() * (Key256::kSize + 1));
  for (std::size_t slot = 0; slot < kSlots; ++slot) {
    const auto of_slot = keys(static_cast<std::uint8_t>(slot));
    put_varint(out, of_slot.size());
    for (const Key256& key : of_slot) out.append(key.view());
  }
  return out;
}

KeyNode KeyNode::with_new_keys(const Slots& slots) const {
  KeyNode out;
  out.keys_.reserve(keys_.size() + slots.count());
  for (std::size_t slot = 0; slot < kSlots; ++slot) {
    if (slots[slot]) out.keys_.push_back(Key256::random());
    for (const Key256& key : keys(static_cast<std::uint8_t>(slot))) out.keys_.push_back(key.copy());
    out.starts_[slot + 1] = out.keys_.size();
  }
  return out;
}

KeyNode KeyNode::without_old_keys(const Slots& slots) const {
  KeyNode out;
  out.keys_.reserve(keys_.size());
  for (std::size_t slot = 0; slot < kSlots; ++slot) {
    const auto of_slot = keys(static_cast<std::uint8_t>(slot));
    for (const Key256& key : slots[slot] ? of_slot.first(1) : of_slot) out.keys_.push_back(key.copy());
    out.starts_[slot + 1] = out.keys_.size();
  }
  return out;
}

bool unseal_with_any(std::span<const Key256> keys, ByteView aad, ByteView sealed, Bytes& out) {
  return std::ranges::any_of(keys, [&](const Key256& key) { return unseal(key, aad, sealed, out); });
}

}  // namespace holdfast::vault
