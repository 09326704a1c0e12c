#include "vault/index/index_items.h"

#include <algorithm>

#include "base/hash.h"
#include "vault/keys/cipher.h"
#include "vault/vault_impl.h"

namespace holdfast::vault::index_items {

Bytes mac(const Key256& key, char purpose, std::initializer_list<ByteView> parts, std::size_t size) {
  constexpr std::size_t kUsualBytes = 128;
  Bytes data(1, purpose);
  data.reserve(kUsualBytes);
  for (const ByteView part : parts) data.append(part);
  return Bytes(hmac_sha256(key.view(), data).view().substr(0, size));
}

Bytes value_prefix(const Key256& key, ByteView lookup_id, std::string_view plain) {
  return "f" + Bytes(lookup_id) + mac(key, 'v', {lookup_id, plain});
}

Bytes owner_prefix(const Key256& key, const LockerId& locker) { return "b" + mac(key, 'o', {locker.view()}); }

Bytes backward_item(const Key256& key, const LockerId& locker, ByteView forward) {
  return owner_prefix(key, locker) + mac(key, 'e', {forward});
}

Result<Bytes> opened(const Key256& key, ByteView item_key, ByteView value) {
  Bytes out;
  if (unseal(key, item_key, value, out)) return out;
  return fail(Code::corrupt, "vault.sealed.damaged", place(kIndexLocker, item_key),
              "an index entry is damaged; restore a backup");
}

storage::LockerChange index_change() { return {storage::Shelf::records, kIndexLocker, storage::kAnyVersion, {}, {}}; }

void add_entries(const Key256& key, std::span<const NewEntry> entries, storage::LockerChange& out) {
  const CipherScope ciphers;
  const auto put = [&](const Bytes& item_key, ByteView plaintext) {
    Bytes sealed;
    seal(key, item_key, plaintext, sealed);
    out.puts.push_back({item_key, std::move(sealed)});
  };
  for (const auto& [prefix, locker, version] : entries) {
    Bytes forward = prefix + mac(key, 's', {locker.view(), prefix});
    put_u64(forward, version);
    put(backward_item(key, locker, forward), forward);
    put(forward, locker.view());
  }
}

void add_bounds(storage::LockerChange& change) {
  change.puts.push_back({"a", {}});
  change.puts.push_back({"z", {}});
}

Result<void> write_entries(storage::Store& store, storage::LockerChange change) {
  if (change.puts.empty() && change.deletes.empty()) return {};
  add_bounds(change);
  // The keys are hashes. In their order, each insert finds most of its path through the memtable in the CPU's cache.
  std::ranges::stable_sort(change.puts, {}, &storage::Item::key);
  HF_CHECK(store.apply({&change, 1}).front());
  return {};
}

ByteView value_in(const Lookup& lookup, ByteView record) {
  if (record.empty()) return {};
  FieldReader fields(record);
  while (fields.next()) {
    if (fields.tag() == lookup.field) return fields.value();
  }
  return {};
}

Closeness closeness(const Lookup& lookup, ByteView wanted, ByteView held) {
  if (wanted.empty() || held.empty()) return Closeness::none;
  if (lookup.compare) return lookup.compare(wanted, held);
  return lookup.plain(wanted) == lookup.plain(held) ? Closeness::identical : Closeness::none;
}

}  // namespace holdfast::vault::index_items
