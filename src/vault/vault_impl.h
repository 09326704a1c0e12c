#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <unordered_set>

#include "vault/files/uploads.h"
#include "vault/gate.h"
#include "vault/index/free_values.h"
#include "vault/index/lookup_index.h"
#include "vault/index/queries.h"
#include "vault/index/record_entries.h"
#include "vault/keys/key_cache.h"
#include "vault/keys/key_maintenance.h"
#include "vault/keys/wrapped_keys.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/answers.h"
#include "vault/records/drafts.h"
#include "vault/records/items.h"
#include "vault/records/records.h"
#include "vault/state.h"
#include "vault/vault.h"

namespace holdfast::vault {

/// In a locker of the vault's own on each shelf: the history that the shelf belongs to.
inline constexpr std::string_view kHistoryItem = "history";

/// In the vault's own locker on the records shelf: how many erasures were finished, over all starts.
inline constexpr std::string_view kErasuresItem = "erasures";

/// Beside it: the floor of record versions, and the time of the last restore.
inline constexpr std::string_view kVersionsItem = "versions";

/// In the same locker, while a recovery is unsettled: the key of the newcomers' marks, and the trustee's note.
inline constexpr std::string_view kNewcomersItem = "unsettled";

/// Lockers of the vault's own. A subject's locker is a MAC, which meets one of these with odds of 2^-128.
inline constexpr LockerId kBatchLocker{
    {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};  ///< records: answers, erasures, history

inline constexpr LockerId kIndexLocker{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3}};  ///< records: index.cc

/// What the wrap of a locker's key is bound to.
Bytes key_context(const LockerId& locker);
/// unavailable "vault.subject.erasing", or the store's error while its writes fail.
std::unexpected<Error> still_erasing(const storage::Store& store);
/// conflict "subject.erased".
std::unexpected<Error> marked_as_erased();
/// corrupt "vault.chunk.gap", of what lies at `item_key`.
std::unexpected<Error> chunks_missing(const LockerId& locker, ByteView item_key);
/// corrupt "vault.chunk.malformed".
std::unexpected<Error> rows_malformed(const LockerId& locker, const Chunk& chunk);
/// conflict "vault.draft.stale".
std::unexpected<Error> stale_draft();

/// not_found "vault.record.unknown".
std::unexpected<Error> unknown_record();
/// refused "vault.hold.closed": a legal hold takes no new records.
std::unexpected<Error> hold_closed();

inline constexpr std::string_view kHoldItem = "h";

/// A row, with the chunk that has it.
struct LocatedRow {
  Bytes item_key;
  Chunk chunk;
  std::uint32_t number = 0;  ///< among the chunk's rows
  UnixMillis deposited = 0;
  Record stored;
};
/// The deposit times that a row may have, both included.
struct DepositSpan {
  UnixMillis first = std::numeric_limits<UnixMillis>::min(), last = std::numeric_limits<UnixMillis>::max();
};

/// The item kHoldItem.
struct StoredHold {
  Hold hold;
  LockerId subject_locker;
  std::vector<std::pair<FieldTag, Key256>> secrets;  ///< of the references that are kept
};

/// A record on its way into a legal hold.
struct KeptRecord {
  Bytes key;
  UnixMillis deposited = 0;
  OpenedRecord opened;
};

/// Whether parents exist, by their encoded links. It serves one operation.
using ParentCache = std::map<Bytes, bool>;
/// How a record and its ancestors are read.
struct ParentLookup {
  const Draft* draft = nullptr;  ///< its subject's records are read as it would leave them
  ParentCache* cache = nullptr;
  int depth = 0;
};

/// Sets a flag for its lifetime, unless another thread has set it.
class Exclusive {
 public:
  explicit Exclusive(std::atomic<bool>& busy) : busy_(busy), owns_(!busy.exchange(true)) {}
  Exclusive(const Exclusive&) = delete;
  Exclusive& operator=(const Exclusive&) = delete;
  ~Exclusive() {
    if (owns_) busy_ = false;
  }
  bool owns() const { return owns_; }

 private:
  std::atomic<bool>& busy_;
  const bool owns_;
};

struct Vault::Impl {
  using OnChanged = Queries::OnChanged;
  using Owner = record_entries::Owner;
  using RecordName = record_entries::RecordName;

  Impl(storage::Store& s, RootKeys& r, const Clock& c) : store(s), roots(r), clock(c) {}

  storage::Store& store;
  RootKeys& roots;
  const Clock& clock;
  Key256 vault_key, locator_key, batch_key, index_key;

  /// Passed by whoever writes under a key it read or wrapped before: after drain() no such write is under way.
  Gate gate;
  ErasingState erasing;
  FinishedState finished;
  NewcomerState newcomers;
  EntryState entry_state;
  SchemaState schema_state{store, kIndexLocker};
  LookupState lookup_state{store, kIndexLocker};
  LookupProblem lookup_problem;
  mutable FreeValues free_values;
  StoreLocks locks;
  mutable KeyCache keys;
  mutable WrappedKeys wrapped_keys{store};

  Result<void> start(const std::function<void(unsigned)>& on_migration);
  Result<Key256> own_key();
  Key256 derive_secret(std::string_view purpose) const;
  Result<std::vector<LockerId>> list(std::optional<LockerId> after, std::size_t count) const;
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
  BeforeRead before_read() const { return {finished.erasures, keys.generation()}; }
  /// Wipes `raw`, the subject's unwrapped key.
  Subject open_with(const LockerId& locker, Bytes& raw, const BeforeRead& before) const;
  /// Takes a position in the list. Without it, every missing subject is created.
  using MayCreate = std::function<bool(std::size_t)>;
  /// The lockers must be distinct. The caller holds a pass of the gate.
  std::vector<Result<Subject>> open_or_create(std::span<const LockerId> lockers, const MayCreate& may_create = {});
  std::vector<Result<Subject>> open_all(std::span<const std::string_view> subject_ids, const MayCreate& may_create);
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
  /// With its references still sealed.
  Result<StoredRecord> stored_record(const Subject& subject, ByteView item_key, ByteView value) const;
  /// not_found "vault.record.unknown" if `value` is absent or past its keep.
  Result<StoredRecord> kept_record(const Subject& subject, const Retention& retention, ByteView item_key,
                                   const std::optional<Bytes>& value) const;

  /// As the draft would leave it.
  Result<std::optional<Bytes>> load(const Draft& draft, ByteView item_key) const;
  /// As the draft found it.
  Result<std::optional<Bytes>> load_stored(const Draft& draft, ByteView item_key) const;
  static bool has_fetched(const Draft& draft, ByteView item_key);
  /// Reads an item into the draft, so that repeated loads do not read the store.
  Result<void> prefetch(Draft& draft, Bytes item_key) const;
  /// As Drafts::commit. The summary's positions are among `drafts`. With one, empty drafts are committed too.
  std::vector<Result<void>> commit(std::vector<Draft> drafts, const storage::Summary* summary);
  static void put(Draft& draft, Bytes item_key, Bytes value);
  Result<std::optional<Remembered>> recall(const Key256& key, const LockerId& locker, std::string_view name) const;
  Result<std::uint64_t> erasures_so_far() const;
  /// What an item of the vault's own locker says: a count of erasures.
  Result<std::optional<std::uint64_t>> kept_count(ByteView item_key) const;
  /// Has the vault's own locker know that this was erasure `number`.
  void add_erased(storage::LockerChange& change, const LockerId& erased, std::uint64_t number) const;
  /// That of all, and the requests that the lockers of the erased remember, without what they said.
  Result<void> keep_erased(std::span<const LockerId> erased, std::uint64_t number, std::vector<storage::Item> marks);
  /// The items that keep these ids from being used again (erased_marks.cc).
  std::vector<storage::Item> marks_of(std::span<const Erasure> erasures, std::chrono::seconds remember) const;
  Result<std::vector<bool>> are_marked(std::span<const LockerId> lockers) const;
  /// All chunks of a collection as the draft would leave them, oldest first.
  Result<void> chunks(const Subject& subject, const Draft* draft, CollectionId collection,
                      const std::function<Result<bool>(const Chunk&)>& visit) const;
  /// The same one by one, the newest first, and none opened that is not asked for.
  class ChunksBack;
  /// Follows the references of a stored row, and visits it unless they have removed it. Returns what `visit` returns.
  Result<bool> visit_opened(CollectionId collection, const StoredRow& stored, const RowVisitor& visit) const;
  Result<bool> visit_rows(const LockerId& locker, CollectionId collection, const Chunk& chunk, UnixMillis expired,
                          Record& record, const RowVisitor& visit) const;
  /// Every record of the subject in its stored form, also those past their keep.
  using StoredVisitor = std::function<Result<bool>(const RecordName&, std::uint64_t version, const Record& stored)>;
  Result<void> visit_stored(const Subject& subject, const StoredVisitor& visit) const;
  Draft new_draft(Subject subject, storage::Version version) const;
  using TargetsOf = std::function<std::span<const Target>(std::size_t)>;
  std::vector<Result<Draft>> begin_drafts(std::vector<Result<Subject>> subjects, const TargetsOf& targets_of) const;

  // ---- head.cc
  /// The last chunk, as the draft would leave it, if any. Nothing if the collection has no chunk.
  Result<std::optional<StoredTail>> load_tail(const LockerId& locker, const Draft* draft,
                                              CollectionId collection) const;
  Result<Head> open_head(const Subject& subject, CollectionId collection, ByteView value) const;
  /// As open_chunk, followed by the rows of `head`.
  Result<Chunk> open_with_head(const Subject& subject, ByteView item_key, ByteView value,
                               const std::optional<Bytes>& head) const;
  /// The last chunk must include the rows of its head, which is emptied. invalid "vault.record.large".
  static Result<void> put_chunk(Draft& draft, Bytes item_key, const Chunk& chunk, bool has_name = false);

  // ---- fingerprints.cc
  Result<bool> may_be_in_full_chunks(const Draft& draft, CollectionId collection, std::uint32_t tail_number,
                                     ByteView key) const;
  Result<void> refresh_fingerprints(Draft& draft, CollectionId collection, std::uint32_t tail_number) const;
  Result<void> remove_fingerprint(Draft& draft, CollectionId collection, ByteView key, std::uint32_t chunk) const;
  static void drop_fingerprints(Draft& draft, CollectionId collection);

  // ---- appending.cc
  class Appender;
  /// Marks the rows whose key the subject has. A row that an erasure has removed gives up its key. Returns
  /// true if one did.
  Result<bool> find_known(Draft& draft, const Retention& retention, std::span<const EncodedRow> rows,
                          std::uint32_t chunk_count, std::vector<AppendOutcome>& outcomes) const;

  // ---- row_lookup.cc
  Result<std::optional<LocatedRow>> locate_row(const Subject& subject, const Draft* draft, CollectionId collection,
                                               ByteView key, DepositSpan span) const;
  Result<StoredRecord> kept_row(const Subject& subject, const Draft* draft, const Retention& retention,
                                ByteView key) const;
  /// Replaces the row with an encoded record in its stored form, or removes it.
  Result<void> replace_row(Draft& draft, CollectionId collection, const LocatedRow& row, ByteView key,
                           std::optional<ByteView> stored) const;
  /// How many of the collection's full chunks the directory covers. With a draft: as the draft would leave it.
  Result<std::uint32_t> directory_size(const Subject& subject, const Draft* draft, CollectionId collection) const;
  /// Adds a full chunk to the directory. `lower_max` is the largest key of the chunks before it.
  static Result<void> add_to_directory(Draft& draft, CollectionId collection, const Chunk& chunk, ByteView lower_max,
                                       UnixMillis expired);
  static void remove_from_directory(Draft& draft, CollectionId collection, ByteView key, std::uint32_t chunk);
  /// True if full chunks of an earlier release are not in the directory yet.
  Result<bool> is_directory_behind(const LockerId& locker, CollectionId collection) const;
  Result<void> extend_directory(Draft& draft, CollectionId collection, UnixMillis expired) const;
  Result<bool> has_directory_items(const LockerId& locker, CollectionId collection) const;
  static void drop_directory(Draft& draft, CollectionId collection);

  // ---- references.cc
  static Key256 reference_secret(const Subject& target, CollectionId collection, FieldTag field);
  Result<std::optional<Link>> follow(CollectionId collection, const Referenced& target) const;
  Result<OpenedRecord> open_stored(CollectionId collection, Record stored, const ParentLookup& lookup = {}) const;
  /// Links the references of `record`. One that `before` has with the same value keeps its link.
  Result<OpenedRecord> link_references(Draft& draft, CollectionId collection, Record record,
                                       const OpenedRecord* before) const;
  /// The stored form of a record that a draft writes, with its entries noted in the draft. `before` is the record that
  /// it replaces, if any, and `before_deposited` that record's time. After an error the draft's changes are as before.
  Result<Bytes> prepare_record(Draft& draft, const RecordName& name, Record record, const OpenedRecord* before,
                               UnixMillis before_deposited) const;
  bool are_targets_alive(const Draft& draft) const;
  /// Nothing if there is no such record. It may be past its keep, or removed by a lost reference.
  Result<std::optional<OpenedRecord>> open_named(const Subject& subject, const ParentLookup& lookup, const RecordName& name,
                                                 std::uint64_t* version = nullptr) const;
  /// Nothing if the owner is erased, or is being erased.
  Result<std::optional<Subject>> open_owner(const LockerId& locker, const Pseudonym& pseudonym) const;

  // ---- parents.cc
  Result<bool> parent_exists(const ParentLink& link, const ParentLookup& lookup) const;
  /// False if the child is hidden. It sets `link.held_until` if the parent is gone and a legal hold keeps the child.
  Result<bool> follow_parent(CollectionId collection, ParentLink& link, std::span<const Referenced> referenced,
                             const ParentLookup& lookup) const;
  Result<std::optional<ParentLink>> find_parent(const Draft& draft, const ParentRule& rule, const Bytes& key) const;
  /// The link that `record` gets in place of `before`. conflict "vault.parent.unknown"; refused "vault.hold.parent".
  Result<std::optional<ParentLink>> link_parent(Draft& draft, const RecordName& name, const Record& record,
                                                const OpenedRecord* before) const;
  bool are_parents_alive(const Draft& draft) const;
  /// While links are being changed, removing a parent would reach only some of its children. Errors: as require_complete.
  Result<void> require_linked_children(const Draft& draft, const RecordName& name) const;

  // ---- orphans.cc
  static void add_orphan_task(ByteView children, UnixMillis due, storage::LockerChange& change);
  /// True if the draft needs any.
  bool add_orphan_tasks(const Draft& draft, storage::LockerChange& change) const;
  Result<void> delete_orphans(Drafts& writer, const std::function<bool()>& stop, const OnChanged& changed);
  Result<void> relink_children(const LockerId& locker);

  // ---- record_index.cc
  /// The visitor may call the store, and returns false to stop.
  using EntryVisitor = std::function<Result<bool>(const storage::Item&, const record_entries::EntryPayload&)>;
  Result<void> visit_index_items(ByteView prefix, const std::function<Result<bool>(const storage::Item&)>& visit) const;
  Result<void> visit_entries(ByteView prefix, const EntryVisitor& visit) const;
  Result<bool> has_index_item(ByteView prefix) const;
  /// The deposit time of a new record. In an index by deposit time, consecutive deposits get different ones.
  UnixMillis stamp(const Draft& draft, CollectionId collection) const;
  Result<Owner> owner_of(const Subject& subject, const Draft* draft = nullptr) const;
  Result<void> note_entries(Draft& draft, const RecordName& name, const OpenedRecord& after, const OpenedRecord* before,
                            bool is_new) const;
  void note_removal(Draft& draft, const RecordName& name) const;
  /// True if the collection's records of this draft's subject may have entries.
  Result<bool> may_have_entries(const Draft& draft, CollectionId collection) const;
  Result<bool> is_value_taken(const Draft& draft, const RecordIndex& index, ByteView prefix, ByteView record) const;
  /// What a commit of these drafts locks in entry_state.locks.
  static NamedLocks::Names entry_lock_names(std::span<const Draft> drafts, std::span<const std::size_t> which);
  /// These and all of the following need those locks. The first runs before the records are written.
  void write_new_entries(std::span<const Draft> drafts, std::span<const std::size_t> which, unsigned slot,
                         std::vector<Result<void>>& out);
  void delete_old_entries(std::span<const Draft> drafts, std::span<const std::size_t> which,
                          std::span<const Result<void>> out);
  Result<void> undo_entries(const Draft& draft, storage::LockerChange& change) const;
  /// The 'p' items that should exist, by key, with the prefix of their record and their entry.
  using WantedEntries = std::map<Bytes, std::pair<Bytes, IndexEntry>>;
  void add_wanted(const Bytes& prefix, std::vector<IndexEntry> entries, WantedEntries& wanted) const;
  /// Makes the entries whose 'p' items start with `prefix` equal to `wanted`. It may write and empty `change`.
  Result<void> sync_entries(ByteView prefix, WantedEntries wanted, storage::LockerChange& change) const;
  /// Makes all of an owner's entries agree with its records.
  Result<void> sync_owner(const LockerId& locker, storage::LockerChange& change) const;
  void note_unsettled(std::span<const Draft> drafts, std::span<const std::size_t> which);
  Result<void> load_unsettled();
  Result<void> delete_unsettled_items(storage::LockerChange& change) const;
  /// These two take entry_state.locks themselves.
  Result<void> settle();
  Result<void> delete_owned_entries(std::span<const LockerId> lockers);

  // ---- record_maintenance.cc
  Result<void> build_indexes(const std::function<bool()>& stop);
  Result<void> sync_owners(std::span<const LockerId> lockers);
  /// Notes whose references must be cleaned up once these erasures have finished.
  Result<void> schedule_cleanup(std::span<const LockerId> erased, std::uint64_t number);
  Result<void> clean_references(Drafts& writer, const std::function<bool()>& stop, const OnChanged& changed);
  /// Repairs the records of the back-pointers that start with `pointers`. False if it must be repeated, because writers
  /// came first or `stop` ended it.
  Result<bool> repair_records(Drafts& writer, ByteView pointers, const std::function<bool()>& stop, const OnChanged& changed);
  Result<bool> repair_once(Drafts& writer, ByteView pointers, const std::function<bool()>& stop, const OnChanged& changed);
  /// Removes or rewrites a record that has lost a reference or its parent, or whose link differs from the schema.
  Result<void> repair_record(Draft& draft, const RecordName& name) const;
  /// unavailable "vault.index.incomplete". The caller must not hold a pass of the gate.
  Result<void> require_complete(const Bytes& id, std::string_view name) const;

  // ---- queries.cc
  class Candidates;
  /// The record that an entry names, if it is still there and `matches` accepts it.
  Result<std::optional<FoundRecord>> read_named(
      const record_entries::EntryPayload& entry,
      const std::function<Result<bool>(const Subject&, const OpenedRecord&)>& matches, const ParentLookup& lookup = {}) const;
  /// The same, if the record is within its keep and still has this entry.
  Result<std::optional<FoundRecord>> check_entry(const Draft& draft, const RecordIndex& index, const storage::Item& item,
                                                 const record_entries::EntryPayload& entry) const;

  // ---- files.cc
  Result<std::optional<UploadStatus>> upload_status(const StoredFileId& id) const;
  Result<bool> is_file_needed(const StoredFileId& id) const;
  Result<std::vector<StoredFileId>> find_unneeded_files(bool& has_more);
  /// A backup copies the files after the records, so it may have some that its records know nothing of.
  Result<void> doubt_unknown_files();

  // ---- holds.cc
  LockerId locker_of(std::string_view subject_id) const;
  std::string hold_id(const Pseudonym& subject, CollectionId collection) const;
  /// Nothing if the hold has no such item. It may have ended.
  Result<std::optional<StoredHold>> stored_hold(const Subject& hold, const Draft* draft = nullptr) const;
  Result<std::optional<StoredHold>> find_hold(const Pseudonym& subject, CollectionId collection) const;
  Result<std::uint64_t> count_kept_references(const Erasure& erasure, const HoldRule& rule) const;
  Result<std::vector<KeptRecord>> records_to_keep(const Subject& subject, const Retention& retention) const;
  Result<void> fill_hold(Draft& draft, const std::vector<KeptRecord>& records, CollectionId collection) const;
  Result<void> note_hold(const LockerId& locker, std::span<const Retention> rules, Sweep& sweep) const;

  // ---- restore.cc
  Result<void> load_version_floor();
  /// Raises the floor above every version that these lockers have issued. The caller holds finished.mutex.
  Result<void> raise_version_floor(std::span<const LockerId> erased);
  Result<void> store_version_floor(std::uint64_t floor, UnixMillis restored);

  Result<void> load_newcomers();
  /// The pseudonym with a newcomer's mark; nothing unless newcomers are being marked.
  std::optional<Pseudonym> marked(Pseudonym pseudonym) const;

  // ---- holders.cc
  /// Has the draft's locker know whose it is, for holders().
  Result<void> keep_name(Draft& draft, CollectionId collection) const;
  Result<Holder> holder(const LockerId& locker, CollectionId collection) const;
  Result<std::string> id_in(const Subject& subject, CollectionId collection) const;
  /// Looks at headers only.
  Result<bool> holds_any(const LockerId& locker, const Retention& retention) const;
  // ---- index.cc
  /// The draft's record of `collection` goes from `before` to `after`; both encoded, or empty for none. `held` says
  /// that `before` is within its keep.
  Result<void> note_lookups(Draft& draft, CollectionId collection, ByteView before, bool held, ByteView after) const;
  /// The record that ends is found no more.
  void end_lookups(Draft& draft, CollectionId collection) const;
  /// Puts into the index what the drafts of these numbers need there, before their records: so a crash between leaves
  /// an entry without its record, which finds nobody, and never a record without its entry. `unique` is locked if need
  /// be.
  void index_before(std::span<const Draft> drafts, std::span<const std::size_t> which, std::vector<Result<void>>& out,
                    std::optional<NamedLocks::Guard>& unique);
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
  Result<Found> find(const Lookups* now, std::span<const Wanted> wanted, const Findable& includes) const;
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
  /// Drafts the removal of the directory items and index entries of a chunk's rows that are past `cutoff`.
  Result<void> forget_rows(Draft& draft, CollectionId collection, const Chunk& chunk, UnixMillis cutoff,
                           bool in_directory, bool in_index) const;
  Result<std::uint64_t> expire_answers(Draft& draft) const;
  /// What was deposited then or before is past its keep now.
  UnixMillis expired_until(std::chrono::seconds keep) const;
};

}  // namespace holdfast::vault
