#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"

namespace holdfast::storage {

class FileStore;

/// Records never share a file with the other two shelves, so that a backup of records holds no key.
enum class Shelf : std::uint8_t {
  records,
  keys,      ///< the only shelf that can be shredded on every engine; shredding costs as much as the shelf is large
  key_tree,  ///< keys that the caller has encrypted; stored and backed up with `keys`, but never shredded
};
inline constexpr std::size_t kShelves = 3;

/// Counts the changes of one locker; 0: the locker does not exist.
using Version = std::uint64_t;
inline constexpr Version kAnyVersion = ~Version{0};

inline constexpr std::size_t kItemKeyBytesMax = 1024;
inline constexpr std::size_t kItemBytesMax = 8u << 20;
inline constexpr std::size_t kBlobBytesMax = 64u << 20;

struct Item {
  Bytes key, value;
};

/// Begins the key of a small item of the records shelf that changes often. An engine may store such items next to the
/// locker's version, apart from the large ones. They behave like any other item.
inline constexpr char kHotItem = '\xff';

/// A change to one locker: all of it or none. The locker comes into being with its first put, and its
/// version grows by one with every change, also when it is removed and put again.
struct LockerChange {
  Shelf shelf = Shelf::records;
  LockerId locker;
  Version expected = kAnyVersion;  ///< else: conflict unless the locker's version is this
  std::vector<Item> puts;
  std::vector<Bytes> deletes;  ///< item keys, removed before the puts; absent ones are fine
};

/// An item that records which changes of a call were applied. It neither locks its locker nor changes its version, so
/// concurrent calls do not wait for each other.
struct Summary {
  LockerId locker;  ///< on the records shelf; it must exist, and must never be removed
  /// Takes positions among the changes, and returns an item with a new key. It must not call the store. A very large
  /// call is written in pieces, each with an item of its own.
  std::function<Item(std::span<const std::size_t> applied)> describe;
};

/// What to fetch from one locker.
struct LockerRead {
  LockerId locker;
  std::optional<std::vector<Bytes>> keys;  ///< nothing: all items; empty: only the version
  Bytes prefix = {};                       ///< without `keys`: only the items whose key starts with this
  /// Without `keys`, and unless it is 0: at most this many items, from those above `after`. Such a read need not be a
  /// snapshot, so a busy locker does not delay it.
  std::size_t limit = 0;
  Bytes after = {};
  bool needs_version = true;  ///< otherwise the result's version may be 0
};

struct LockerContent {
  /// No newer than the items, so a change that expects this version fails if they have changed since.
  Version version = 0;
  std::vector<Item> items;  ///< those that exist, in key order
};

struct Blob {
  std::string name;  ///< [a-zA-Z0-9/._-]+, at most 200 bytes
  Bytes bytes;
};

/// Where everything lies. Made so that an embedded engine (RocksDB) and a distributed one (Ceph RADOS: a locker
/// is an object with its omap, a blob an object, a lease a fenced lock) are the same to everything above.
/// Only apply_with_summary promises an order or atomicity across lockers, blobs or journals. Thread-safe.
/// Errors: conflict (version, position, lease), corrupt (a stored checksum fails; names the place),
/// unavailable (disk full, I/O; nothing was acknowledged), invalid (a bound above).
class Store {
 public:
  virtual ~Store() = default;

  /// True if a read costs no round trip, and apply_with_summary is supported.
  virtual bool is_embedded() const { return false; }

  // ---- lockers
  /// One item; nothing when item or locker is absent.
  virtual Result<std::optional<Bytes>> get(Shelf, const LockerId&, ByteView key) const = 0;
  virtual Result<Version> version(Shelf, const LockerId&) const = 0;
  /// One result per read, in order. A remote engine has all of the reads in flight at once.
  virtual std::vector<Result<LockerContent>> fetch(Shelf, std::span<const LockerRead>) const;
  /// Applies every change, each atomic alone; returns once all that were applied are on disk. One result per
  /// change, its new version, in order; a conflict of one does not touch the others. One call syncs once.
  virtual std::vector<Result<Version>> apply(std::span<const LockerChange>) = 0;
  /// As `apply`, on the records shelf. A change is on disk if and only if an item of the summary that names it is.
  /// Requires is_embedded().
  virtual std::vector<Result<Version>> apply_with_summary(std::span<const LockerChange>, const Summary&);
  /// Items whose key starts with `prefix`, in key order, from `from` on; stops when `visit` answers false.
  virtual Result<void> scan(Shelf, const LockerId&, ByteView prefix, ByteView from,
                            const std::function<bool(ByteView key, ByteView value)>& visit) const = 0;
  /// Removes all items of each; on disk on return, by one sync. The version remains, so that a later locker cannot be
  /// mistaken for this.
  virtual Result<void> remove(Shelf, std::span<const LockerId>) = 0;
  Result<void> remove(Shelf shelf, const LockerId& id) { return remove(shelf, {&id, 1}); }
  /// Removes the locker, and returns only when none of its values can be found in any file of the engine:
  /// memtables flushed, tables compacted, obsolete files and logs deleted, and the files searched to prove it.
  virtual Result<void> shred(Shelf, std::span<const LockerId>) = 0;
  /// Gives the guarantee of `shred` for every locker that was ever removed from the keys shelf. The cost follows the
  /// shelf's former size. Returns false if `stop` ended it early; a later call does the rest.
  virtual Result<bool> shred_removed_keys(const std::function<bool()>& stop) = 0;
  /// Up to `count` existing lockers in id order, after `after` (nothing: from the start).
  virtual Result<std::vector<LockerId>> list(Shelf, std::optional<LockerId> after, std::size_t count) const = 0;

  // ---- blobs: immutable, put once
  /// On disk on return; one sync for all. Putting the same bytes again is fine; other bytes: conflict.
  virtual Result<void> put_blobs(std::span<const Blob>) = 0;
  virtual Result<std::optional<Bytes>> get_blob(std::string_view name) const = 0;
  /// Names that start with `prefix`, in order, after `after`, up to `count`.
  virtual Result<std::vector<std::string>> list_blobs(std::string_view prefix, std::string_view after,
                                                      std::size_t count) const = 0;
  virtual Result<void> delete_blobs(std::span<const std::string> names) = 0;

  // ---- files: file_store.h
  virtual FileStore& files() = 0;
  const FileStore& files() const { return const_cast<Store*>(this)->files(); }

  // ---- journal: a durable tail of numbered batches
  /// Appends `count` entries, packed by the caller into `packed`, so that the first has number `position`;
  /// on disk on return. conflict unless the journal ends just there and `lease` is the newest token of the lease that
  /// has the journal's name (so one atomic step fences it): a stale owner's append never lands.
  virtual Result<void> append(std::string_view journal, std::uint64_t position, std::uint32_t count, ByteView packed,
                              std::uint64_t lease) = 0;
  /// Batches that hold entries at or after `from`, in order, whole.
  virtual Result<void> read(
      std::string_view journal, std::uint64_t from,
      const std::function<bool(std::uint64_t position, std::uint32_t count, ByteView packed)>& visit) const = 0;
  /// The number that the next entry will get.
  virtual Result<std::uint64_t> end(std::string_view journal) const = 0;
  /// Lets go of the batches that lie wholly before `position`: the next append takes them away. Never moves the end.
  virtual Result<void> trim(std::string_view journal, std::uint64_t position) = 0;

  // ---- lease: fenced single ownership
  /// Takes `name` for `owner` until `ttl` from now; conflict while another holds it. Answers a fencing token that
  /// is larger than every token before.
  virtual Result<std::uint64_t> acquire(std::string_view name, std::string_view owner,
                                        std::chrono::milliseconds ttl) = 0;
  /// conflict when `token` is no longer the newest.
  virtual Result<void> renew(std::string_view name, std::uint64_t token, std::chrono::milliseconds ttl) = 0;
  virtual Result<void> release(std::string_view name, std::uint64_t token) = 0;

  // ---- upkeep
  /// unavailable ("storage.failed") after a write that failed, until one goes through: an engine may take none before a
  /// restart, while everything is still read.
  virtual Result<void> health() const = 0;
  /// Would backup() take these two? Makes them where they are not there. Errors: as backup's of its places.
  virtual Result<void> prepare_backup(const std::string& directory, const std::string& keys_directory) = 0;
  /// A consistent copy while running: all but keys into `directory`, keys into `keys_directory`, both
  /// created and empty before. Every change acknowledged before the call is in it; records no older than keys.
  virtual Result<void> backup(const std::string& directory, const std::string& keys_directory) = 0;
  /// What the operator of the machine wants to see: name and value ("bytes_on_disk", "memtable_bytes" …).
  virtual std::vector<std::pair<std::string, std::uint64_t>> statistics() const = 0;
  /// Rewrites the files that hold this locker, so that no table or log has an item that was deleted from it before the
  /// call. The cost follows the locker's size, not the shelf's. An engine that does not own its files does nothing.
  virtual Result<void> scrub(Shelf, const LockerId&) = 0;
  /// As `scrub`, for the whole key tree shelf. Returns false if `stop` ended it early.
  virtual Result<bool> scrub_key_tree(const std::function<bool()>& stop) = 0;
};

}  // namespace holdfast::storage
