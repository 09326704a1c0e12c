#pragma once

#include "base/secret.h"
#include "vault/index/index.h"

// The items of the index's locker. Names are keyed hashes (HMAC, with a key of the vault's):
//   'f' lookup id, value, value and subject, version   the subject's locker, sealed
//   'b' subject, the item above                        the item above, sealed: by this a subject's entries are found
//   'm' lookup family, 'v'                             which versions of the lookup have entries (index_maintenance.cc)
//   'm' lookup family                                  older format: the unversioned entries are complete
//   "mcursor"                                          the progress of the migration
//   's'                                                the count of erasures at the last scrub
//   'a', 'z'                                           empty; see add_bounds
// `version` is the one that the subject's locker gets by the change that brings the value.
namespace holdfast::vault::index_items {

inline constexpr std::size_t kMacBytes = 16, kIdBytes = 8;
inline constexpr std::size_t kValuePrefixBytes = 1 + kIdBytes + kMacBytes;
inline constexpr std::size_t kForwardBytes = kValuePrefixBytes + kMacBytes + 8;
inline constexpr std::string_view kScrubbedItem = "s";
/// Of one value; more people than that have the same only where it says nothing, as +1 000 000 0000 does.
inline constexpr std::size_t kSameMax = 1000;

/// Each purpose has a letter of its own. Parts are of fixed sizes, but for the last.
Bytes mac(const Key256& key, char purpose, std::initializer_list<ByteView> parts, std::size_t size = kMacBytes);
Bytes value_prefix(const Key256& key, ByteView lookup_id, std::string_view plain);
Bytes owner_prefix(const Key256& key, const LockerId& locker);
Bytes backward_item(const Key256& key, const LockerId& locker, ByteView forward);
/// corrupt "vault.sealed.damaged".
Result<Bytes> opened(const Key256& key, ByteView item_key, ByteView value);

storage::LockerChange index_change();
struct NewEntry {
  Bytes prefix;  ///< as value_prefix
  LockerId locker;
  storage::Version version = 0;
};
void add_entries(const Key256& key, std::span<const NewEntry> entries, storage::LockerChange& out);
/// RocksDB's manifest names the first and last key of each table, and a scrub does not rewrite it. A change with
/// entries therefore also writes an item below and one above all entries.
void add_bounds(storage::LockerChange& change);
/// Applies the change with its bounds, unless it is empty.
Result<void> write_entries(storage::Store& store, storage::LockerChange change);

/// The lookup's field in a record as encode_record wrote it; empty if there is none.
ByteView value_in(const Lookup& lookup, ByteView record);
Closeness closeness(const Lookup& lookup, ByteView wanted, ByteView held);

}  // namespace holdfast::vault::index_items
