#include "vault/index/record_entries.h"

#include <algorithm>

#include "base/stored_file.h"
#include "vault/index/index_items.h"
#include "vault/keys/cipher.h"

namespace holdfast::vault::record_entries {
namespace {

using index_items::mac;
__extension__ using Wide = unsigned __int128;

constexpr std::size_t kOrderBytes = 12, kShortHashBytes = 8;

Bytes collection_bytes(CollectionId collection) {
  Bytes out;
  put_u32(out, collection);
  return out;
}

Bytes identity_of(const LockerId& owner, const RecordName& name) {
  Bytes out(owner.view());
  put_u32(out, name.collection);
  put_u64(out, static_cast<std::uint64_t>(name.deposited));
  return out.append(name.key);
}

/// The values of one term. A record without any is not in the index.
std::vector<Bytes> values_of(const IndexTerm& term, const Owner& owner, const RecordName& name,
                             const OpenedRecord& opened) {
  switch (term.kind) {
    case IndexTerm::Kind::subject:
      return {Bytes(owner.indexed_as.view())};
    case IndexTerm::Kind::key:
      return term.values(name.key);
    case IndexTerm::Kind::reference:
      for (const Link& link : opened.links) {
        if (link.stored.field == term.field) return {Bytes(link.stored.locker.view())};
      }
      return {};
    case IndexTerm::Kind::field:
      break;
  }
  const Bytes* const value = opened.record.find(term.field);
  std::vector<Bytes> out = value ? term.values(*value) : std::vector<Bytes>();
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

Bytes payload_of(const Owner& owner, const RecordName& name, const OpenedRecord& opened) {
  Bytes out(owner.locker.view());
  out.append(owner.pseudonym.view());
  put_varint(out, static_cast<std::uint64_t>(owner.not_after));
  put_u32(out, name.collection);
  put_sized(out, name.key);
  put_varint(out, static_cast<std::uint64_t>(name.deposited));
  for (const Link& link : opened.links) put_referenced(out, link.stored);
  if (opened.parent) put_parent(out, *opened.parent);
  return out;
}

}  // namespace

Result<EntryPayload> EntryPayload::open(const Key256& key, const storage::Item& item) {
  HF_TRY(const Bytes plaintext, index_items::opened(key, item.key, item.value));
  ByteReader in(plaintext);
  EntryPayload out;
  out.locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
  out.pseudonym = Pseudonym::from(in.take(Pseudonym::kSize)).value_or(Pseudonym());
  out.not_after = static_cast<UnixMillis>(in.varint());
  out.collection = in.u32();
  out.key = in.sized();
  out.deposited = static_cast<UnixMillis>(in.varint());
  while (in.ok() && in.left() > 0) {
    out.parent = take_parent(in);
    if (!out.parent) out.referenced.push_back(take_referenced(in));
  }
  return out;
}

Bytes owned_prefix(const Key256& key, const LockerId& owner) { return "p" + mac(key, 'O', {owner.view()}); }

Bytes owned_prefix(const Key256& key, const LockerId& owner, CollectionId collection) {
  return owned_prefix(key, owner) + mac(key, 'C', {owner.view(), collection_bytes(collection)}, 4);
}

Bytes owned_prefix(const Key256& key, const LockerId& owner, const RecordName& name) {
  return owned_prefix(key, owner, name.collection) + mac(key, 'R', {identity_of(owner, name)}, kShortHashBytes);
}

Bytes pointer_prefix(const Key256& key, const LockerId& target) { return "r" + mac(key, 'T', {target.view()}); }

Bytes pointer_prefix(const Key256& key, const LockerId& target, CollectionId collection) {
  return pointer_prefix(key, target) + mac(key, 'D', {target.view(), collection_bytes(collection)}, 4);
}

Bytes children_prefix(const Key256& key, const LockerId& owner) { return "t" + mac(key, 'A', {owner.view()}); }

Bytes children_prefix(const Key256& key, const LockerId& owner, const RecordName& name) {
  return children_prefix(key, owner) + mac(key, 'N', {identity_of(owner, name)}, kShortHashBytes);
}

Bytes child_pointer(const Key256& key, const ParentLink& parent, const LockerId& owner, const RecordName& name) {
  return children_prefix(key, parent.locker, {parent.collection, parent.key, parent.deposited}) +
         mac(key, 'L', {identity_of(owner, name)}, 12);
}

ValueRange::ValueRange(const Key256& key, const RecordIndex& index, std::span<const Bytes> parts) {
  Bytes value;
  for (const Bytes& part : parts) put_sized(value, part);
  const Bytes hash = mac(key, 'V', {index.id, value}, Hash::kSize);
  ByteReader in(hash);
  prefix_ = "q" + index.id + Bytes(in.take(kValuePrefixBytes - 1 - kIndexIdBytes));
  offset_high_ = in.u32() >> 1;  // The sum must fit kOrderBytes.
  offset_low_ = in.u64();
}

Bytes ValueRange::key_at(ByteView position) const {
  ByteReader in(position);
  const Wide order = (Wide{offset_high_} << 64 | offset_low_) + in.u64();
  Bytes out = prefix_;
  put_u32(out, static_cast<std::uint32_t>(order >> 64));
  put_u64(out, static_cast<std::uint64_t>(order));
  return out.append(in.take(in.left()));
}

Bytes ValueRange::position_of(ByteView item_key) const {
  ByteReader in(item_key.substr(std::min(item_key.size(), prefix_.size() + kOrderBytes - 8)));
  Bytes out;
  put_u64(out, in.u64() - offset_low_);
  return out.append(in.take(in.left()));
}

Bytes order_of(const RecordIndex& index, std::int64_t sort_value) {
  const std::uint64_t ascending = static_cast<std::uint64_t>(sort_value) ^ (std::uint64_t{1} << 63);
  Bytes out;
  put_u64(out, index.oldest_first ? ascending : ~ascending);
  return out;
}

bool matches(const RecordIndex& index, const Claim& claim, const Owner& owner, const RecordName& name,
             const OpenedRecord& opened) {
  for (std::size_t i = 0; i < index.by.size(); ++i) {
    if (std::ranges::count(values_of(index.by[i], owner, name, opened), claim.parts[i]) == 0) return false;
  }
  return claim.position.starts_with(order_of(index, index.sort ? index.sort(opened.record) : name.deposited)) &&
         (!index.words || std::ranges::includes(index.words(opened.record), claim.words));
}

std::vector<Bytes> index_keys(const Key256& key, const RecordIndex& index, const Owner& owner, const RecordName& name,
                              const OpenedRecord& opened) {
  if (opened.is_removed && !opened.is_orphan) return {};
  std::vector<std::vector<Bytes>> combinations(1);
  const auto extend = [&combinations](const std::vector<Bytes>& values) {
    std::vector<std::vector<Bytes>> longer;
    for (const Bytes& value : values) {
      for (const std::vector<Bytes>& parts : combinations) longer.emplace_back(parts).push_back(value);
    }
    combinations = std::move(longer);
  };
  for (const IndexTerm& term : index.by) extend(values_of(term, owner, name, opened));
  if (index.words) extend(index.words(opened.record));
  Bytes position = order_of(index, index.sort ? index.sort(opened.record) : name.deposited);
  position += mac(key, 'P', {index.id, identity_of(owner.locker, name)}, kShortHashBytes);
  std::vector<Bytes> out;
  out.reserve(combinations.size());
  for (const std::vector<Bytes>& parts : combinations) out.push_back(ValueRange(key, index, parts).key_at(position));
  return out;
}

bool holds_files(const Record& record) {
  return std::ranges::any_of(record.values,
                             [](const FieldValue& each) { return StoredFile::decode(each.value).has_value(); });
}

std::vector<IndexEntry> entries_of(const Key256& key, const CollectionSchema* schema, const Owner& owner,
                                   const RecordName& name, const OpenedRecord& opened) {
  const Bytes payload = payload_of(owner, name, opened);
  std::vector<IndexEntry> out;
  const auto point_back = [&](const LockerId& target) {
    Bytes pointer = pointer_prefix(key, target, name.collection) +
                    mac(key, 'B', {target.view(), identity_of(owner.locker, name)}, 12);
    if (std::ranges::count(out, pointer, &IndexEntry::key) == 0) out.push_back({std::move(pointer), payload});
  };
  for (const Link& link : opened.links) point_back(link.stored.locker);
  // The cleanup after an erasure finds the record only by these.
  for (const Referenced& lost : opened.lost) point_back(lost.locker);
  if (opened.parent) out.push_back({child_pointer(key, *opened.parent, owner.locker, name), payload});
  for (const FieldValue& each : opened.record.values) {
    const auto file = StoredFile::decode(each.value);
    if (!file) continue;
    out.push_back(
        {"k" + Bytes(file->id.view()) + mac(key, 'K', {identity_of(owner.locker, name)}, kShortHashBytes), {}});
    put_u64(out.back().payload, file->size_bytes);
  }
  if (!schema) return out;
  for (const RecordIndex& index : schema->indexes) {
    for (Bytes& each : index_keys(key, index, owner, name, opened)) out.push_back({std::move(each), payload});
  }
  return out;
}

Bytes sealed_item(const Key256& key, ByteView item_key, ByteView plaintext) {
  Bytes out;
  seal(key, item_key, plaintext, out);
  return out;
}

IndexEntry owned_item(const Key256& key, ByteView record_prefix, const IndexEntry& entry) {
  return {Bytes(record_prefix) + mac(key, 'E', {entry.key}, kShortHashBytes),
          mac(key, 'H', {entry.payload}, kShortHashBytes) + entry.key};
}

void put_entry(const Key256& key, ByteView record_prefix, const IndexEntry& entry, storage::LockerChange& change) {
  const IndexEntry owned = owned_item(key, record_prefix, entry);
  change.puts.push_back({owned.key, sealed_item(key, owned.key, owned.payload)});
  // The disk shows a file's size anyway. In the clear, it lets a restore find truncated files without the root key.
  const bool is_file = entry.key.starts_with('k');
  change.puts.push_back({entry.key, is_file ? entry.payload : sealed_item(key, entry.key, entry.payload)});
}

Result<void> delete_entry(const Key256& key, const storage::Item& owned, storage::LockerChange& change) {
  HF_TRY(const Bytes payload, index_items::opened(key, owned.key, owned.value));
  change.deletes.push_back(owned.key);
  const Bytes& entry = change.deletes.emplace_back(payload.substr(kShortHashBytes));
  if (entry.starts_with('k')) change.puts.push_back({"g" + entry.substr(1, StoredFileId::kSize), {}});
  return {};
}

}  // namespace holdfast::vault::record_entries
