#pragma once

#include <atomic>
#include <mutex>
#include <unordered_map>
#include <unordered_set>

#include "vault/gate.h"
#include "vault/items.h"
#include "vault/key_cache.h"
#include "vault/migration.h"
#include "vault/vault.h"
#include "vault/wrapped_keys.h"

namespace holdfast::vault {

/// In a locker of the vault's own on each shelf: the history that the shelf belongs to.
inline constexpr std::string_view kHistoryItem = "history";

/// In the vault's own locker on the records shelf: how many erasures were finished, over all starts.
inline constexpr std::string_view kErasuresItem = "erasures";

/// Beside it: the floor of record versions, and the time of the last restore.
inline constexpr std::string_view kVersionsItem = "versions";

/// Lockers of the vault's own. A subject's locker is a MAC, which meets one of these with odds of 2^-128.
inline constexpr LockerId kBatchLocker{
    {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};  ///< records: answers, erasures, history

inline constexpr LockerId kIndexLocker{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3}};  ///< records: index.cc

/// What the wrap of a locker's key is bound to.
Bytes key_context(const LockerId& locker);
/// unavailable "vault.subject.erasing".
tl::unexpected<Error> still_erasing();
/// corrupt "vault.chunk.gap", of what lies at `item_key`.
tl::unexpected<Error> chunks_missing(const LockerId& locker, ByteView item_key);
/// corrupt "vault.chunk.malformed".
tl::unexpected<Error> rows_malformed(const LockerId& locker, const Chunk& chunk);
/// conflict "vault.draft.stale".
tl::unexpected<Error> stale_draft();

struct Vault::Impl {
  Impl(storage::Store& s, RootKeys& r, const Clock& c) : store(s), roots(r), clock(c) {}

  storage::Store& store;
  RootKeys& roots;
  const Clock& clock;
  Key256 vault_key, locator_key, batch_key, index_key;

  /// Passed by whoever writes under a key it read or wrapped before: after drain() no such write is under way.
  Gate gate;
  mutable std::mutex erasing_mutex;
  std::unordered_map<LockerId, Pseudonym, FixedHasher> erasing;  ///< begun or tried to, not finished
  std::atomic<std::uint64_t> erasures{0};                        ///< finished, over all starts
  std::mutex finishing_mutex;                                    ///< one call finishes erasures at a time
  std::mutex todo_mutex;  ///< guards the todo locker against being shredded while it fills
  std::mutex rotation_mutex;
  mutable KeyCache keys;
  mutable WrappedKeys wrapped_keys{store};

  Result<void> start();
  Result<Key256> own_key();
  bool is_erasing(const LockerId& locker) const;
  /// The erasures in the todo locker.
  Result<std::vector<Erasure>> stored_erasures() const;

  /// not_found "vault.subject.unknown".
  Result<Subject> open(const LockerId& locker) const;
  std::optional<Subject> open_cached(const LockerId& locker) const;
  /// The state of the vault before a key is read, so that an erasure that ends in between is noticed.
  struct BeforeRead {
    std::uint64_t erasures, cache_generation;
  };
  BeforeRead before_read() const { return {erasures, keys.generation()}; }
  /// Wipes `raw`, the subject's unwrapped key.
  Subject open_with(const LockerId& locker, Bytes& raw, const BeforeRead& before) const;
  /// The lockers must be distinct. The caller holds a pass of the gate.
  std::vector<Result<Subject>> open_or_create(std::span<const LockerId> lockers);
  Result<Bytes> data_key(const LockerId& locker) const;
  Result<Bytes> unwrap(const LockerId& locker, ByteView wrapped) const;
  /// A new data key and its wrapped form, not yet stored.
  Result<std::pair<Subject, Bytes>> make_subject(const LockerId& locker) const;
  /// Was this subject's key not replaced since it was opened?
  bool still_stands(const Subject& subject) const;

  /// What does not open is judged: not damaged, if the subject was erased since and came back under another key.
  /// conflict "vault.subject.erased".
  template <class T>
  Result<T> judged(const Subject& subject, Result<T> opened) const {
    if (opened || opened.error().code != Code::corrupt || still_stands(subject)) return opened;
    return fail(Code::conflict, "vault.subject.erased", "",
                "the subject was erased since it was opened; open it again");
  }
  Result<Bytes> open_record(const Subject& subject, ByteView item_key, ByteView value) const {
    return judged(subject, unseal_record(subject.key_, subject.locker(), item_key, value));
  }
  Result<Chunk> open_chunk(const Subject& subject, ByteView item_key, ByteView value) const {
    return judged(subject, unseal_chunk(subject.key_, subject.locker(), item_key, value));
  }
  Result<StoredRecord> stored_record(const Subject& subject, ByteView item_key, ByteView value) const;
  /// not_found "vault.record.unknown" if `value` is absent or past its keep.
  Result<StoredRecord> kept_record(const Subject& subject, const Retention& retention, ByteView item_key,
                                   const std::optional<Bytes>& value) const;

  /// As the draft would leave it.
  Result<std::optional<Bytes>> load(const Draft& draft, ByteView item_key) const;
  /// As the draft found it.
  Result<std::optional<Bytes>> load_stored(const Draft& draft, ByteView item_key) const;
  static void put(Draft& draft, Bytes item_key, Bytes value);
  Result<std::optional<Remembered>> recall(const Key256& key, const LockerId& locker, std::string_view name) const;
  Result<std::uint64_t> erasures_so_far() const;
  /// What an item of the vault's own locker says: a count of erasures.
  Result<std::optional<std::uint64_t>> kept_count(ByteView item_key) const;
  /// Has the vault's own locker know that this was erasure `number`.
  void add_erased(storage::LockerChange& change, const LockerId& erased, std::uint64_t number) const;
  /// That of all, and the requests that the lockers of the erased remember, without what they said.
  Result<void> keep_erased(std::span<const LockerId> erased, std::uint64_t number);
  /// All chunks of a collection as the draft would leave them, oldest first.
  Result<void> chunks(const Subject& subject, const Draft* draft, CollectionId collection,
                      const std::function<Result<bool>(const Chunk&)>& visit) const;
  /// The same one by one, the newest first, and none opened that is not asked for.
  class ChunksBack;
  Result<void> find_known(const Draft& draft, const Retention& retention, std::span<const EncodedRow> rows,
                          std::vector<AppendOutcome>& outcomes) const;

  // ---- restore.cc
  /// A record's version is this floor plus its locker's version. Erasures and restores raise the floor, because both
  /// reset a locker's version, and an ETag from before them must not match again.
  std::atomic<std::uint64_t> version_floor{0};
  std::atomic<UnixMillis> restored_at{0};  ///< 0: never
  Result<void> load_version_floor();
  /// Raises the floor above every version that these lockers have issued. The caller holds finishing_mutex.
  Result<void> raise_version_floor(std::span<const LockerId> erased);
  Result<void> store_version_floor(std::uint64_t floor, UnixMillis restored);

  // ---- holders.cc
  /// Has the draft's locker know whose it is, for holders().
  Result<void> keep_name(Draft& draft, CollectionId collection) const;
  Result<Holder> holder(const LockerId& locker, CollectionId collection) const;
  Result<std::string> id_in(const Subject& subject, CollectionId collection) const;
  /// Looks at headers only.
  Result<bool> holds_any(const LockerId& locker, const Retention& retention) const;
  // ---- index.cc
  std::atomic<std::shared_ptr<const Lookups>> lookups;  ///< null: nobody is found but by their id
  std::mutex lookups_mutex;  ///< one change of them at a time, and of what says they are whole
  std::mutex unique_mutex;   ///< held from the look at who has a value until the record that takes it is on disk
  std::atomic<bool> index_tidy = false;  ///< it has nothing but what `lookups` need
  Migration index_migration{store, kIndexLocker, "mcursor"};
  std::atomic<bool> index_completing = false, index_surveying = false;  ///< set by the one thread that does it
  std::mutex scrub_mutex;
  std::mutex index_problem_mutex;
  std::string index_problem;  ///< guarded by index_problem_mutex

  /// The draft's record of `collection` goes from `before` to `after`; both encoded, or empty for none. `held` says
  /// that `before` is within its keep.
  Result<void> note_lookups(Draft& draft, CollectionId collection, ByteView before, bool held, ByteView after) const;
  /// The record that ends is found no more.
  void end_lookups(Draft& draft, CollectionId collection) const;
  /// Puts into the index what the drafts of these numbers need there, before their records: so a crash between leaves
  /// an entry without its record, which finds nobody, and never a record without its entry. `unique` is locked if need
  /// be.
  void index_before(std::span<const Draft> drafts, std::span<const std::size_t> which, std::vector<Result<void>>& out,
                    std::unique_lock<std::mutex>& unique);
  /// Takes out what was replaced. What stays, as after a crash, finds nobody and goes with the subject.
  void index_after(std::span<const CommittedLookups> committed);
  Result<void> unindex(std::span<const LockerId> lockers);
  struct Match {
    Found found;
    int closeness = 0;          ///< summed over the fields
    std::vector<Bytes> values;  ///< as the subject has them
  };
  /// The subject of `locker`, if all of `wanted` is held of it now. With `any_value`, whatever those fields hold.
  Result<std::optional<Match>> match(const LockerId& locker, std::span<const PlainWanted> wanted,
                                     bool any_value = false) const;
  Result<std::vector<LockerId>> indexed(const PlainWanted& wanted) const;
  Result<bool> is_taken(const PlainWanted& wanted, const LockerId& by) const;
  Result<Found> find(const Lookups* now, std::span<const Wanted> wanted) const;
  // ---- index_batch.cc
  /// True where the index has no entry for the value. False only means that `is_taken` must decide.
  std::vector<bool> are_unindexed(std::span<const PlainWanted> wanted) const;
  /// Saves new subjects' drafts the index read in `note_lookups`. The commit checks their values again.
  void note_unindexed(std::span<Result<Draft>> drafts, CollectionId collection,
                      std::span<const ByteView> records) const;
  /// The 'b' items of each subject.
  std::vector<Result<storage::LockerContent>> owned_entries(std::span<const LockerId> lockers) const;
  // ---- index_maintenance.cc
  /// Migrates to `now` and drops the entries that it does not need. Returns early when `stop` or other lookups say so.
  Result<void> migrate_index(const std::shared_ptr<const Lookups>& now, const std::function<bool()>& stop);
  /// Adds a subject's entries for the lookups that are not complete.
  Result<void> index_subject(const Lookups& now, const LockerId& locker, storage::LockerChange& change) const;
  /// Drops a batch of the entries that `now` does not need, starting at `from`; returns where to continue, if anywhere.
  Result<std::optional<Bytes>> drop_unused(const std::shared_ptr<const Lookups>& now, Bytes from);
  /// Counts `shared` and `unfindable` of a complete lookup.
  Result<void> survey_index(const Lookups::Each& each, const std::function<bool()>& stop) const;
  /// How many of these subjects have a value that matches another's.
  Result<std::uint64_t> count_sharing(const Lookups::Each& each, std::span<const storage::Item> entries) const;

  /// Does the sweep have to do anything in this locker? Looks at headers only.
  Result<bool> any_expired(const LockerId& locker, std::span<const Retention> rules) const;
  Result<Draft> draft_expiry(const LockerId& locker, std::span<const Retention> rules, Sweep& counts) const;
  /// Draft the removal of what expired, and answer how many records or answers that is.
  Result<std::uint64_t> expire_record(Draft& draft, const Retention& rule) const;
  Result<std::uint64_t> expire_rows(Draft& draft, const Retention& rule) const;
  Result<std::uint64_t> expire_answers(Draft& draft) const;
  /// What was deposited then or before is past its keep now.
  UnixMillis expired_until(std::chrono::seconds keep) const;
};

}  // namespace holdfast::vault
