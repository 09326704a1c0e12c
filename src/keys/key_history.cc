#include "keys/key_history.h"

#include <algorithm>

#include "vault/keys/cipher.h"

namespace holdfast::keys {
namespace {

constexpr std::uint8_t kHistoryFormat = 1;
/// A server that missed more rotations than this needs a copy of the leader's file.
constexpr std::size_t kHistoryEntriesMax = 256;

Bytes chain_context(const vault::RootKeyId& id) { return Bytes("holdfast next root key 1").append(id.view()); }

}  // namespace

Result<KeyHistory> KeyHistory::decode(ByteView bytes) {
  ByteReader in(bytes);
  KeyHistory out;
  if (in.u8() != kHistoryFormat) in.fail();
  while (in.ok() && in.left() > 0) {
    Entry& entry = out.entries_.emplace_back();
    entry.id = vault::RootKeyId::from(in.take(vault::RootKeyId::kSize)).value_or(vault::RootKeyId());
    entry.parent = vault::RootKeyId::from(in.take(vault::RootKeyId::kSize)).value_or(vault::RootKeyId());
    entry.envelope = static_cast<Envelope>(in.u8());
    entry.is_current = in.u8() != 0;
    entry.was_file = in.u8() != 0;
    entry.sealed = in.sized();
    if (entry.envelope > Envelope::by_token) in.fail();
  }
  if (in.done() && std::ranges::any_of(out.entries_, &Entry::is_current)) return out;
  return fail(Code::corrupt, "keys.history.malformed", "",
              "this release cannot read the root keys that the leader published; upgrade this server");
}

Bytes KeyHistory::encode() const {
  Bytes out(1, static_cast<char>(kHistoryFormat));
  for (const Entry& entry : entries_) {
    out.append(entry.id.view()).append(entry.parent.view());
    out.append(
        {static_cast<char>(entry.envelope), static_cast<char>(entry.is_current), static_cast<char>(entry.was_file)});
    put_sized(out, entry.sealed);
  }
  return out;
}

const KeyHistory::Entry* KeyHistory::find(const vault::RootKeyId& id) const {
  const auto found = std::ranges::find(entries_, id, &Entry::id);
  return found == entries_.end() ? nullptr : &*found;
}

void KeyHistory::record(const RootKeySet& before, const RootKeySet& after) {
  for (const RootKeySet* set : {&before, &after}) {
    const RootKeySet::Key* parent = nullptr;
    for (const RootKeySet::Key& key : set->keys) {
      Entry entry{key.root.id, {}, Envelope::none, false, key.was_file, {}};
      if (set->uri) {
        entry.envelope = Envelope::by_token;
        entry.sealed = key.wrapped;
      } else if (parent) {
        entry.envelope = Envelope::under_parent;
        entry.parent = parent->root.id;
        vault::seal(parent->root.key, chain_context(entry.id), key.root.key.view(), entry.sealed);
      }
      if (!find(entry.id)) entries_.push_back(std::move(entry));
      parent = &key;
    }
  }
  // The leader made sure that every server can unwrap such a key, so none needs a retired key to reach it.
  const bool is_chain_obsolete = find(after.keys.back().root.id)->envelope == Envelope::by_token;
  for (Entry& entry : entries_) {
    entry.is_current = after.find(entry.id) != nullptr;
    if (!entry.is_current && is_chain_obsolete) entry = {entry.id, {}, Envelope::none, false, entry.was_file, {}};
  }
  if (entries_.size() > kHistoryEntriesMax && !entries_.front().is_current) entries_.erase(entries_.begin());
}

RootKeySet KeyHistory::reachable_from(const RootKeySet& own) const {
  RootKeySet out = own.copy();
  for (const Entry& entry : entries_) {
    const RootKeySet::Key* const parent = out.find(entry.parent);
    if (entry.envelope != Envelope::under_parent || !parent || out.find(entry.id)) continue;
    Bytes raw;
    if (!vault::unseal(parent->root.key, chain_context(entry.id), entry.sealed, raw)) continue;
    if (auto key = Key256::from(raw)) out.keys.push_back({{entry.id, *std::move(key)}, {}, true});
    wipe(raw);
  }
  return out;
}

Result<std::optional<RootKeySet>> KeyHistory::follow(const RootKeySet& own, pkcs11::Tokens& tokens) const {
  RootKeySet next = own.copy();
  std::erase_if(next.keys, [this](const RootKeySet::Key& key) { return find(key.root.id) != nullptr; });
  // The history says nothing about these keys. Opening the vault shows whether they are the store's.
  if (next.keys.size() == own.keys.size()) return std::optional<RootKeySet>();
  const RootKeySet reachable = reachable_from(own);
  for (const Entry& entry : entries_) {
    if (!entry.is_current) continue;
    if (const RootKeySet::Key* const held = own.find(entry.id)) {
      next.keys.push_back({held->root.copy(), held->wrapped, held->was_file});
    } else if (const RootKeySet::Key* const reached = reachable.find(entry.id)) {
      HF_CHECK(next.add(reached->root.copy(), true, tokens));
    } else if (entry.envelope == Envelope::by_token && own.uri) {
      HF_TRY(Key256 key, tokens.unwrap(*own.uri, entry.sealed, wrap_context(entry.id)));
      next.keys.push_back({{entry.id, std::move(key)}, entry.sealed, entry.was_file});
    } else {
      return fail(Code::invalid, "vault.root_key.missing", "root key " + to_hex(entry.id.view()),
                  "this server's root key file lacks the store's root key, so it could not take over; copy the file "
                  "from the leader, and restart this server");
    }
  }
  if (next.ids() == own.ids()) return std::optional<RootKeySet>();
  return std::optional(std::move(next));
}

}  // namespace holdfast::keys
