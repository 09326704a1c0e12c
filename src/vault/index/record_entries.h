// The items of the record index. They share the lookup index's locker (index_items.h), and every hash is keyed.
//   'q' index id, value, order, record   an entry of a declared index; holds an EntryPayload
//   'r' referenced subject, collection, record   a back-pointer; holds an EntryPayload
//   't' parent's subject, parent, record   a back-pointer from a parent to its child; holds an EntryPayload
//   'k' file, record   the record holds this file (files.cc)
//   'p' owner, collection, record, entry   names one of the above, so that a record's or a subject's entries are found
// README.md lists the items that track maintenance.
// A record is identified by its owner, collection, key and deposit time, so its entries follow from its content alone.
#pragma once

#include "storage/store.h"
#include "vault/records/envelope.h"

namespace holdfast::vault::record_entries {

/// A change of the index is written once it has this many items.
inline constexpr std::size_t kItemsPerWrite = 16'384;
inline constexpr std::size_t kIndexIdBytes = 8, kValuePrefixBytes = 1 + kIndexIdBytes + 16;

/// Whose records are indexed.
struct Owner {
  LockerId locker;
  Pseudonym pseudonym;
  LockerId indexed_as;       ///< the erased subject's locker, if this is a legal hold
  UnixMillis not_after = 0;  ///< the end of a legal hold; 0 for a subject
};

struct RecordName {
  CollectionId collection = 0;
  ByteView key;  ///< empty for a collection's only record
  UnixMillis deposited = 0;
};

/// What an entry says of its record: enough to find it, and to filter or count it without reading it.
struct EntryPayload {
  LockerId locker;
  Pseudonym pseudonym;
  UnixMillis not_after = 0;
  CollectionId collection = 0;
  Bytes key;
  UnixMillis deposited = 0;
  std::vector<Referenced> referenced;
  std::optional<ParentLink> parent;

  RecordName name() const { return {collection, key, deposited}; }
  /// corrupt "vault.sealed.damaged".
  static Result<EntryPayload> open(const Key256& key, const storage::Item& item);
};

Bytes owned_prefix(const Key256& key, const LockerId& owner);
Bytes owned_prefix(const Key256& key, const LockerId& owner, CollectionId collection);
Bytes owned_prefix(const Key256& key, const LockerId& owner, const RecordName& name);
Bytes pointer_prefix(const Key256& key, const LockerId& target);
Bytes pointer_prefix(const Key256& key, const LockerId& target, CollectionId collection);
/// Of the back-pointers to the children of all of a subject's records, or of one.
Bytes children_prefix(const Key256& key, const LockerId& owner);
Bytes children_prefix(const Key256& key, const LockerId& owner, const RecordName& name);
Bytes child_pointer(const Key256& key, const ParentLink& parent, const LockerId& owner, const RecordName& name);

/// The entries of one value of an index, in the index's order.
class ValueRange {
 public:
  /// `parts` has a locker id for each term that names a subject.
  ValueRange(const Key256& key, const RecordIndex& index, std::span<const Bytes> parts);
  const Bytes& prefix() const { return prefix_; }
  /// A position is an order (u64) and a hash of the record. Positions of different values are comparable.
  Bytes key_at(ByteView position) const;
  Bytes position_of(ByteView item_key) const;

 private:
  Bytes prefix_;
  std::uint64_t offset_high_ = 0,
                offset_low_ = 0;  ///< added to each order, so that the disk does not show the sort value
};

/// The start of the positions that have this sort value.
Bytes order_of(const RecordIndex& index, std::int64_t sort_value);
/// What an entry claims of its record. `words` are sorted.
struct Claim {
  std::span<const Bytes> parts, words;
  ByteView position;
};
/// True if the record has these values. It is cheaper than comparing with index_keys, because it hashes nothing.
bool matches(const RecordIndex& index, const Claim& claim, const Owner& owner, const RecordName& name,
             const OpenedRecord& opened);
/// The entries of one record in one index.
std::vector<Bytes> index_keys(const Key256& key, const RecordIndex& index, const Owner& owner, const RecordName& name,
                              const OpenedRecord& opened);
bool holds_files(const Record& record);
/// All of a record's entries and back-pointers, and an entry for each of its files. `schema` may be null.
std::vector<IndexEntry> entries_of(const Key256& key, const CollectionSchema* schema, const Owner& owner,
                                   const RecordName& name, const OpenedRecord& opened);

/// The 'p' item of an entry, before it is encrypted. Its payload is a hash of the entry's payload, then the entry's
/// key.
IndexEntry owned_item(const Key256& key, ByteView record_prefix, const IndexEntry& entry);
/// Adds the entry and its 'p' item.
void put_entry(const Key256& key, ByteView record_prefix, const IndexEntry& entry, storage::LockerChange& change);
/// Deletes a 'p' item and the entry that it names. If that was of a file, the collector will look at the file.
Result<void> delete_entry(const Key256& key, const storage::Item& owned, storage::LockerChange& change);
Bytes sealed_item(const Key256& key, ByteView item_key, ByteView plaintext);

}  // namespace holdfast::vault::record_entries
