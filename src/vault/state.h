// The vault's shared state, grouped by the mutex that guards it. README.md gives the lock order.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/named_locks.h"
#include "storage/store.h"
#include "vault/index/index.h"
#include "vault/lifecycle/migration.h"
#include "vault/schema.h"

namespace holdfast::vault {

/// The subjects that are being erased.
struct ErasingState {
  mutable std::mutex mutex;
  /// Guarded by `mutex`. Begun or tried to, not finished.
  std::unordered_map<LockerId, Pseudonym, FixedHasher> subjects;
};

/// What finished erasures and restores have left behind.
struct FinishedState {
  /// One call finishes erasures, or notes erasures or a restore, at a time.
  std::mutex mutex;
  /// Written under `mutex`, read without it. Finished, over all starts.
  std::atomic<std::uint64_t> erasures{0};
  /// Written under `mutex`, read without it.
  /// A record's version is this floor plus its locker's version. Erasures and restores raise the floor, because both
  /// reset a locker's version, and an ETag from before them must not match again.
  std::atomic<std::uint64_t> version_floor{0};
  /// Written under `mutex`, read without it. 0: never.
  std::atomic<UnixMillis> restored_at{0};
};

/// The marks on the pseudonyms of new subjects (newcomers.cc).
struct NewcomerState {
  std::atomic<bool> is_marking{false};  ///< written under `mutex`, read without it
  mutable std::mutex mutex;
  Bytes key, note;  ///< guarded by `mutex`
};

/// The entries of the record index.
struct EntryState {
  /// A commit locks its owners and unique values, from the first entry that it writes to the last that it deletes.
  /// Maintenance locks everything.
  NamedLocks locks;
  std::mutex mutex;
  /// Owners whose entries may be wrong. Guarded by all of `locks`, or by some of them together with `mutex`.
  std::set<LockerId> unsettled;
  /// Written like `unsettled`, read without a lock.
  std::atomic<bool> has_unsettled = false;
  /// Written under `locks` or SchemaState::mutex, read without either.
  std::atomic<bool> has_entries = false;
  /// Needs no lock.
  mutable std::atomic<UnixMillis> last_stamp = 0;
  /// Needs no lock. The latest deposit time of a removed parent. New parents get later ones, and so inherit no
  /// children.
  mutable std::atomic<UnixMillis> last_removed_parent = 0;
  /// Needs no lock. A draft that is older than the last scan for orphans checks its parents again.
  std::atomic<std::uint64_t> orphan_scans = 0;
};

/// Which of the declared indexes are complete.
struct IndexState {
  Bytes run;                 ///< of the pass that is due; empty: there is none
  std::set<Bytes> declared;  ///< index ids
  std::set<Bytes> complete;
  /// The ids of the parent rules, which are among `declared`.
  std::set<Bytes> parents{};
  /// The stored links may differ from those rules. A pass of its own fixes them, once the indexes are complete.
  enum class Links : std::uint8_t { current, due, running } links = Links::current;
};

/// The declared references and indexes, and the progress of their maintenance.
struct SchemaState {
  SchemaState(storage::Store& store, const LockerId& index_locker) : migration(store, index_locker, "y") {}

  mutable std::mutex mutex;
  /// Written under `mutex`, read without it. Null: no collection has references or indexes.
  std::atomic<std::shared_ptr<const Schema>> current;
  /// Guarded by `mutex`. Nothing before the first set_schema.
  std::optional<IndexState> indexes;
  /// Guarded by `mutex`. Why the last maintenance failed.
  std::string problem;
  /// Advanced only by the thread that has set `building`.
  Migration migration;
  /// These need no lock. Each is set by the one thread that does it.
  std::atomic<bool> building = false, cleaning = false;
  /// Needs no lock.
  std::atomic<bool> cleanup_due = true;
};

/// The fields that subjects are found by, and the progress of their index.
struct LookupState {
  LookupState(storage::Store& store, const LockerId& index_locker) : migration(store, index_locker, "mcursor") {}

  /// One change of them at a time, and of what says they are whole.
  std::mutex mutex;
  /// Written under `mutex`, except on a follower, and read without it. Null: nobody is found but by their id.
  std::atomic<std::shared_ptr<const Lookups>> current;
  /// Written under `mutex`, read without it. The index has nothing but what `current` needs.
  std::atomic<bool> tidy = false;
  /// Loaded and finished under `mutex`, and advanced only by the thread that has set `completing`.
  Migration migration;
  /// These need no lock. Each is set by the one thread that does it.
  std::atomic<bool> completing = false, surveying = false;
};

/// Why the last maintenance of the lookup index failed.
struct LookupProblem {
  std::mutex mutex;
  /// Guarded by `mutex`.
  std::string text;
};

/// The mutexes that guard items in the store, and nothing in memory.
struct StoreLocks {
  /// Guards the todo locker against being shredded while it fills.
  std::mutex todo;
  /// One rotation of the root key at a time.
  std::mutex rotation;
  /// A unique lookup value is locked from the check of who has it until the record that takes it is on disk.
  NamedLocks unique;
  /// One scrub of the index's locker at a time.
  std::mutex scrub;
};

}  // namespace holdfast::vault
