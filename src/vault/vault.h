#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/secret.h"
#include "base/stored_file.h"
#include "storage/store.h"
#include "vault/index/index.h"
#include "vault/keys/root_keys.h"
#include "vault/lookup.h"
#include "vault/names.h"
#include "vault/records/record.h"
#include "vault/schema.h"

namespace holdfast::vault {

inline constexpr std::size_t kAnswerBytesMax = 64u << 10;
/// How long an idempotency key is remembered at least.
inline constexpr std::chrono::hours kIdempotencyKept{24};

/// Did another change to the subject come before a draft's? Then the draft is to be drawn up anew.
inline bool is_overtaken(const Error& error) { return error.slug == "vault.draft.stale"; }
/// Is nothing held on the subject that was to be opened?
inline bool is_unknown(const Error& error) { return error.slug == "vault.subject.unknown"; }
/// Is the subject being erased at this moment?
inline bool is_being_erased(const Error& error) { return error.slug == "vault.subject.erasing"; }
/// Is a subject there, and no such record of theirs?
inline bool is_without_record(const Error& error) { return error.slug == "vault.record.unknown"; }
/// Did a put meet another version than it expected?
inline bool is_other_version(const Error& error) { return error.slug == "vault.record.version"; }
/// Was the subject erased since it was opened?
inline bool is_erased_since(const Error& error) { return error.slug == "vault.subject.erased"; }
/// Was a value to be taken that another subject has, and that is to be unique?
inline bool is_taken(const Error& error) { return error.slug == "vault.find.taken"; }
/// Does a record reference a subject that does not exist?
inline bool is_unknown_reference(const Error& error) { return error.slug == "vault.reference.unknown"; }
/// Do several have what one was to be found by?
inline bool is_found_twice(const Error& error) { return error.slug == "vault.find.several"; }

/// A subject whose data key has been unwrapped. As long as one of these lives its records can be read, also while
/// the subject is being erased: hold it for one operation, not longer. The key is wiped when it goes.
class Subject {
 public:
  const LockerId& locker() const { return locker_; }
  /// How evidence names this subject.
  const Pseudonym& pseudonym() const { return pseudonym_; }
  /// A key for another room's purpose, of this subject alone: it is gone when the subject is erased.
  Key256 derive_secret(std::string_view purpose) const;
  /// True for a legal hold, which has a key, a locker and an id like a subject's.
  bool is_hold() const { return is_hold_locker(locker_); }

 private:
  friend class Vault;
  Subject() = default;
  LockerId locker_;
  Pseudonym pseudonym_;
  Key256 key_;
  std::string id_;              ///< when it was opened by it
  std::uint64_t erasures_ = 0;  ///< finished by the vault when this was opened: unchanged, the key still stands
};

/// The one record of a collection, or a row that was read by its key.
struct StoredRecord {
  /// Serves as ETag. That of a single record only grows for a subject id, across erasures and restores too. That of a
  /// row is Vault::row_version.
  std::uint64_t version = 0;
  UnixMillis deposited = 0;
  Record record;
  std::vector<Referenced> referenced{};
};

/// One record of an append-only collection; valid during the visit.
struct StoredRow {
  ByteView key;
  UnixMillis deposited = 0;  ///< never less than that of the row before
  const Record& record;
  std::span<const Referenced> referenced{};
};
/// Answers false to stop.
using RowVisitor = std::function<bool(const StoredRow&)>;

/// Where a row lies among those of its collection.
struct RowPosition {
  std::uint32_t chunk = 0;  ///< of all that ever were: it tells of rows that are gone, too
  std::uint32_t row = 0;    ///< its ordinal in the chunk, which the removal of other rows does not change
};
/// Which rows are wanted; what is not set bounds nothing.
struct RowRange {
  std::optional<UnixMillis> since = {}, until = {};  ///< deposited at `since` or later, and before `until`
  std::optional<Bytes> after = {}, before = {};      ///< of keys: above one and below the other, by length, then bytes
  std::optional<RowPosition> older_than = {};        ///< than the row that was there
};
/// Answers false to stop.
using NewestVisitor = std::function<bool(const StoredRow&, const RowPosition&)>;

struct Row {
  Bytes key;  ///< as check_row_key
  Record record;
};
/// The same, borrowed and encoded already (encode_record): what an import has a million of.
struct EncodedRow {
  ByteView key, record;
};

/// What a put may meet.
struct Expect {
  enum class Kind : std::uint8_t { anything, absent, version, present } kind = Kind::anything;
  std::uint64_t version = 0;
  static Expect anything() { return {}; }
  static Expect absent() { return {Kind::absent, 0}; }              ///< If-None-Match: *
  static Expect present() { return {Kind::present, 0}; }            ///< If-Match: *
  static Expect at(std::uint64_t v) { return {Kind::version, v}; }  ///< If-Match
};

/// not_found "vault.subject.unknown".
tl::unexpected<Error> unknown_subject();
/// What a put answers that meets another: conflict "vault.record.version".
tl::unexpected<Error> wrong_version();

struct PutOutcome {
  /// unchanged: the same content is there already. Its retention starts anew (which is written once it would be off by
  /// a hundredth of its keep, or a day), its version stays.
  enum class Kind : std::uint8_t { created, replaced, unchanged } kind = Kind::created;
  std::uint64_t version = 0;
  std::uint64_t dropped = 0;  ///< fields that were held, and that a record in its place does not have
};

/// Of one row. exists: another content stands under that key, and stays.
enum class AppendOutcome : std::uint8_t { appended, unchanged, exists, refused };
/// Why rows were refused, in their order: "vault.reference.unknown" or "vault.find.taken".
using RowErrors = std::vector<Error>;

/// Of one row that was there.
enum class RowOutcome : std::uint8_t { replaced, unchanged, removed };
/// What becomes of a row: its new content; nothing: it goes.
using RowChange = std::function<Result<std::optional<Record>>(const Record& held)>;

/// Somebody on whom a collection holds something.
struct Holder {
  Pseudonym pseudonym;
  std::string id;  ///< empty: nothing was deposited by it since ids are kept
};
struct Holders {
  std::vector<Holder> found;     ///< in the order of their lockers
  std::optional<LockerId> next;  ///< go on after this one; nothing: these were the last
};

/// What was answered to a request that carried an idempotency key.
struct Remembered {
  Hash request;  ///< a retry with another digest is another request under the same key
  Bytes answer;
};

/// Changes to one subject, encrypted and ready, of which nothing is on disk before Vault::commit: the trustee puts
/// the evidence between. Dropping a draft drops the changes. For one thread at a time.
class Draft {
 public:
  Draft(Draft&&) noexcept = default;
  Draft& operator=(Draft&&) noexcept = default;
  const Subject& subject() const { return subject_; }
  /// Nothing to write: every deposit in it was there already.
  bool empty() const { return change_.puts.empty() && change_.deletes.empty(); }
  /// What it holds in memory, about.
  std::size_t size_bytes() const;

 private:
  friend class Vault;
  explicit Draft(Subject subject) : subject_(std::move(subject)) {}
  Subject subject_;
  storage::LockerChange change_;
  std::shared_ptr<const Lookups> lookups_;  ///< as they were when it was begun
  std::vector<LookupChange> found_by_;
  std::vector<std::pair<Bytes, std::optional<Bytes>>> fetched_;          ///< items that were read with the version
  std::vector<std::pair<const Lookups::Each*, std::string>> unindexed_;  ///< values that nobody had at that time
  std::shared_ptr<const Schema> schema_;                                 ///< as it was when it was begun
  std::map<Bytes, IndexedRecord> indexed_;  ///< by the prefix of the record's items in the index
  std::map<Bytes, UniqueClaim> claims_;     ///< by the prefix of the value's entries
  std::vector<Referenced> targets_;         ///< of new references; they must still exist at the commit
};

/// What drafts are about to change, so that the items that they need are read together.
struct Target {
  CollectionId collection = 0;
  bool has_rows = false;
};

/// Somebody who was found by what is held of them.
struct Found {
  Subject subject;
  std::string id;  ///< empty when it was not deposited by its id since people are found by this collection
  std::vector<UnixMillis> deposited;  ///< the records that say so, as they were wanted
};

/// What is looked for: a value as people type it, in a field of a Lookup.
struct Wanted {
  CollectionId collection = 0;
  FieldTag field = 0;
  ByteView value;  ///< as Lookup::plain takes it
};

/// Records of one collection that outlast a subject's erasure, under a key of their own.
struct Hold {
  std::string id;  ///< opens it like a subject's id
  LockerId locker;
  Pseudonym pseudonym;
  CollectionId collection = 0;
  std::string subject_id;     ///< of the erased subject, if the collection held records of theirs
  std::uint64_t records = 0;  ///< their own, and those that keep a reference to them
  UnixMillis until = 0;
  bool is_empty = false;  ///< set by a sweep: all of its records have been removed or have expired
};

struct HoldRule {
  Retention retention;
  std::chrono::seconds duration{0};
  std::vector<FieldTag> kept_references;
};

/// Which records of an index are wanted.
struct Selection {
  std::string_view index;
  bool oldest_first = false;
  /// Any of these. Each has one part per term: a subject's id, or a value as IndexTerm::values returns it.
  std::vector<std::vector<Bytes>> values;
  /// Decides by pseudonyms alone whether a record is included, before it is read. It must not call the vault.
  std::function<bool(const Pseudonym& owner, std::span<const Referenced> referenced)> includes;
};

/// A record that an index led to.
struct FoundRecord {
  Subject subject;
  std::string subject_id;  ///< empty if the collection stores none
  CollectionId collection = 0;
  Bytes key;
  StoredRecord stored;
  Bytes position{};  ///< continues a query after this record
};

struct QueryPage {
  std::vector<FoundRecord> records;
  std::optional<Bytes> next;  ///< nothing: these were the last
};

struct RecordIndexStatus {
  std::vector<std::pair<std::string, bool>> indexes;  ///< each name, and whether it is complete
  unsigned percent_done = 0;
  std::string problem;  ///< why the last maintenance failed
};

struct UploadStatus {
  StoredFileId id;
  LockerId locker;
  UnixMillis expires = 0;
  bool is_finished = false;
};

struct StoredUpload {
  Subject owner;
  UnixMillis expires = 0;
  Bytes state;
};

/// A piece of a sweep, ready to be committed.
struct Sweep {
  std::vector<Draft> drafts;
  std::vector<std::vector<CollectionId>> expired_in;  ///< for each draft, the collections that lose records
  std::vector<std::uint64_t> expired;                 ///< records that go, one count for each Retention asked for
  std::uint64_t expired_answers = 0;                  ///< idempotency keys that go
  std::vector<Error> failed;     ///< lockers that could not be read; the sweep went on without them
  std::optional<LockerId> next;  ///< go on after this one; nothing: the sweep is through
  std::vector<Hold> holds;       ///< among these lockers; the caller erases those that have ended
};

/// An erasure that was begun.
struct Erasure {
  LockerId locker;
  Pseudonym pseudonym;
};

/// A rotation that is through.
struct Rotation {
  RootKeyId from, to;
  std::uint64_t keys = 0;  ///< wrapped by `to`
};

/// What of a vault lies in a store. A history of evidence is named by the hash of its first entry.
struct Holdings {
  bool own_key = false;
  bool subject_keys = false;                          ///< of anybody, or an erasure to be finished
  bool records = false;                               ///< of anybody, or answers that are remembered
  std::optional<Hash> keys_history, records_history;  ///< what each shelf says it belongs to; nothing: it does not say
};

/// Personal data in custody: a locker per subject, a data key per subject, wrapped by a root key and kept on another
/// shelf than the records. Every value is sealed with AES-256-GCM, bound to its subject, collection, place and
/// version, so that nothing can be moved or mixed unnoticed (corrupt "vault.sealed.damaged", naming the place).
/// One process owns a store's vault at a time. Thread-safe.
class Vault {
 public:
  /// Makes the vault's own key at the first start. `store`, `roots` and `clock` must outlive it.
  /// Errors: corrupt "vault.root_key.missing", "vault.keys.missing" (records without their keys: half of
  /// a backup was restored), and those of the store.
  static Result<std::unique_ptr<Vault>> create(storage::Store& store, RootKeys& roots, const Clock& clock);
  ~Vault();

  /// Looks without opening, so without making anything.
  static Result<Holdings> holdings(const storage::Store& store);
  /// Has both shelves say that they belong to the history of evidence that begins with `first`; on disk on return. So
  /// that one of the three that is lost is missed at the next start, also when nobody's data is held.
  Result<void> bind_history(const Hash& first);

  /// A key for another room's purpose, stable for the life of this vault, root-key rotations included.
  Key256 derive_secret(std::string_view purpose) const;

  // ---- subjects
  /// Errors: not_found "vault.subject.unknown"; those of check_subject_id.
  Result<Subject> open(std::string_view subject_id) const;
  /// Makes a data key (on disk on return) if there is none. After an erasure that is a new one, with a new pseudonym.
  /// Errors: as open; unavailable "vault.subject.erasing" while what is left of an erasure still goes.
  Result<Subject> open_or_create(std::string_view subject_id);
  /// The same for many at one sync; one result per id, in order. An id that occurs twice is opened twice.
  std::vector<Result<Subject>> open_or_create(std::span<const std::string_view> subject_ids);
  /// Was anything ever written for this subject? A key alone remains of a refused deposit, of an objection that
  /// precedes the first deposit, and of a restore whose keys are newer than its records.
  Result<bool> has_records(const LockerId& locker) const;
  /// Returns once the commits that were under way at the call have finished.
  void wait_for_commits();
  /// The id under which the collection holds records of the subject; empty if it stores none.
  Result<std::string> id_in(const Subject& subject, CollectionId collection) const;
  /// Where a subject's records lie, whether there are any or not.
  LockerId locker_of(std::string_view subject_id) const;
  /// Lockers that hold records, in the order of their ids, after `after` (nothing: from the start), at most `count`;
  /// none: there are no more.
  Result<std::vector<LockerId>> list(std::optional<LockerId> after, std::size_t count) const;
  /// The subject of one of them. not_found "vault.subject.unknown".
  Result<Subject> open_locker(const LockerId& locker) const;

  /// Up to `count` subjects on whom the collection holds something within its keep, whose lockers come after `after`.
  /// There may be fewer though more follow: each call looks at so many lockers and no more.
  Result<Holders> holders(const Retention&, std::optional<LockerId> after, std::size_t count) const;

  // ---- reading; a visitor must not call the vault. Also for drafts: conflict "vault.subject.erased" when the subject
  // was erased since it was opened, and came back.
  /// What is past its keep is given no more, whether a sweep has removed it or not. not_found "vault.record.unknown".
  Result<StoredRecord> read(const Subject&, const Retention&) const;
  /// Rows of an append-only collection that are within their keep, oldest first; none is no error.
  Result<void> read_rows(const Subject&, const Retention&, const RowVisitor& visit) const;
  /// The same within `range`, the newest first. Opens the chunks that it hands rows out of, and those of which only
  /// their keys say that they have none.
  Result<void> read_newest(const Subject&, const Retention&, const RowRange& range, const NewestVisitor& visit) const;
  /// One row by its key, in a time that grows with the logarithm of the subject's rows. not_found
  /// "vault.record.unknown"; invalid "vault.row.key".
  Result<StoredRecord> read_row(const Subject&, const Retention&, ByteView key) const;
  /// A keyed hash of a row as it was read, below 2^53 and never 0.
  static std::uint64_t row_version(const Subject&, CollectionId, ByteView key, UnixMillis deposited, const Record&);
  /// Everything held on the subject, also what the next sweep will remove: single records first, then the rows, by
  /// collection.
  Result<void> read_all(const Subject&, const std::function<bool(CollectionId, const StoredRecord&)>& visit_record,
                        const std::function<bool(CollectionId, const StoredRow&)>& visit_row) const;

  // ---- writing: begin, then any of put, append and remember, then commit
  Result<Draft> begin(Subject subject) const;
  /// One result per subject, with all reads in flight together; an error is passed through. `records` is empty, or has
  /// the encoded record that each subject is expected to get, whose unique values are then looked up too.
  std::vector<Result<Draft>> begin(std::vector<Result<Subject>> subjects, const Target&,
                                   std::span<const ByteView> records = {}) const;
  /// As the draft would leave them.
  Result<StoredRecord> read(const Draft&, const Retention&) const;
  Result<StoredRecord> read_row(const Draft&, const Retention&, ByteView key) const;
  /// Errors: conflict "vault.record.version" (not what was expected), "vault.find.taken" (another subject has a value
  /// that is to be unique; also of commit); as encode_record. The draft is then as before.
  Result<PutOutcome> put(Draft&, const Retention&, const Record&, Expect = Expect::anything()) const;
  /// The same of a record encoded already; also corrupt "vault.record.malformed".
  Result<PutOutcome> put_encoded(Draft&, const Retention&, ByteView record, Expect = Expect::anything()) const;
  /// Appends those rows whose key is not there yet, or only past its keep; one outcome per row, in order. Without
  /// `refusals`, the first refused row is an error, and the draft must be dropped. Errors: invalid "vault.row.key", and
  /// as encode_record, naming the row; the draft is then as before.
  Result<std::vector<AppendOutcome>> append(Draft&, const Retention&, std::span<const Row>) const;
  /// corrupt "vault.record.malformed" too.
  Result<std::vector<AppendOutcome>> append_encoded(Draft&, const Retention&, std::span<const EncodedRow>,
                                                    RowErrors* refusals = nullptr) const;
  /// Has `change` say what becomes of the row under `key`. It keeps its place and the time
  /// of its deposit, and so its end. Errors: not_found "vault.record.unknown" when there is none within its keep;
  /// invalid "vault.row.key"; those of `change`; as encode_record. The draft is then as before.
  Result<RowOutcome> change_row(Draft&, const Retention&, ByteView key, const RowChange& change) const;
  /// Has `change` say anew what is held in a collection, record by record. Each keeps its version, its place and the
  /// time of its deposit: for what says the same as before in other bytes. Errors: as encode_record.
  Result<void> rewrite(Draft&, CollectionId, const std::function<const Record&(const Record& held)>& change) const;
  /// Writes the draft's lockers, each whole or not at all, at one sync; one result per draft, in order. Empty drafts
  /// are done at once. Errors: conflict "vault.draft.stale" (the locker changed since begin, also by another draft of
  /// this call: begin again), unavailable "vault.subject.erasing", and those of the store.
  std::vector<Result<void>> commit(std::vector<Draft> drafts);
  Result<void> commit(Draft draft);

  // ---- finding people by what is held of them: see index.cc
  /// From now on people are found by these fields and no others. What comes into custody is in the index at once, what
  /// is there already once complete_index has been through; of a small vault that is so on return.
  Result<void> find_by(std::vector<Lookup> lookups);
  /// Takes in who was there before, and drops what nobody is found by any more. Long: for a thread that nothing waits
  /// for. `stop` is asked between pieces; true ends it early.
  Result<void> complete_index(const std::function<bool()>& stop);
  /// Is there nothing for complete_index to do?
  bool index_complete() const;
  /// Scrubs, completes and surveys the index, unless another thread does. Long; a failure appears in index_status.
  void maintain_index(const std::function<bool()>& stop);
  /// Removes the entries of erased subjects from the engine's files (Store::scrub). Quick if nobody was erased since.
  Result<void> scrub_index();
  IndexStatus index_status() const;
  /// The one subject who has all of `wanted`, now and within its keep. Errors: not_found "vault.find.none"; conflict
  /// "vault.find.several"; unavailable "vault.find.incomplete".
  Result<Found> find(std::span<const Wanted> wanted) const;
  /// The same on a server that does not write the store. `lookups` is called when `edition`, which names the set of
  /// lookups, has changed. unavailable "vault.find.incomplete" until the writer has completed the index for them.
  Result<Found> find_read_only(std::uint64_t edition, const std::function<std::vector<Lookup>()>& lookups,
                               std::span<const Wanted> wanted) const;
  /// Does another subject than `holder` have a value that matches this one? unavailable "vault.find.incomplete".
  Result<bool> is_shared(const Wanted& wanted, const LockerId& holder) const;

  // ---- references and indexes across subjects: see README.md
  /// Applies to every later draft. Existing records are indexed by maintain_records; in a small vault, on return.
  Result<void> set_schema(Schema schema);
  /// Builds and drops indexes, and removes what erasures have left in other subjects' records, unless another thread
  /// does. `changed` gets each subject whose records it changes. Long; a failure appears in record_index_status.
  using OnChanged = std::function<void(CollectionId, const Subject&)>;
  void maintain_records(const std::function<bool()>& stop, const OnChanged& changed);
  RecordIndexStatus record_index_status() const;
  /// Up to `limit` records after the position `after`. Each is checked against its entry. A page may be short although
  /// more follow, because each call examines a bounded number of entries. unavailable "vault.index.incomplete".
  Result<QueryPage> query(const Selection&, ByteView after, std::size_t limit) const;
  /// The records that have any of the values, up to `most`. It reads only the index. Errors: as query.
  Result<std::uint64_t> count(const Selection&, std::uint64_t most);
  /// Visits other subjects' records that reference `subject`, also those past their keep.
  Result<void> visit_referencing(const Subject& subject, const std::function<void(const FoundRecord&)>& visit) const;

  // ---- legal holds: holds.cc
  /// Copies a subject's records of one collection into a hold. Call it between begin_erasures and finish_erasures,
  /// after wait_for_commits; it may be repeated. `record` is called before the hold is stored. Nothing if nothing is to
  /// be kept.
  Result<std::optional<Hold>> place_hold(const Erasure&, const HoldRule&,
                                         const std::function<Result<void>(const Hold&)>& record);
  /// not_found "vault.subject.unknown" once the hold has ended.
  Result<Hold> read_hold(const Subject& hold) const;

  // ---- files: files.cc. A record holds a file by a value that is a StoredFile.
  /// Call it before the file is created. Until the upload is finished or dropped, the file is kept without a record.
  Result<void> save_upload(const Subject& owner, const StoredFileId& id, UnixMillis expires, bool is_finished,
                           ByteView state);
  /// Nothing if it has expired or was dropped, or if its owner is erased.
  Result<std::optional<StoredUpload>> load_upload(const StoredFileId& id) const;
  Result<void> drop_uploads(std::span<const StoredFileId> ids);
  /// The visitor may call the vault.
  Result<void> visit_uploads(const std::function<Result<void>(const UploadStatus&)>& visit) const;
  /// Removes the files that no record and no unfinished upload holds any more. The cost follows their number. One
  /// thread at a time may call it.
  Result<void> free_files(const std::function<bool()>& stop);
  Result<bool> has_files() const;

  // ---- idempotency keys; `key` should name the caller too, so that two never share one
  Result<std::optional<Remembered>> recall(const Subject&, std::string_view key) const;
  /// Goes to disk together with the draft's other changes.
  Result<void> remember(Draft&, std::string_view key, const Remembered&) const;
  /// Was what this request deposited erased since, within the time that it would be remembered? Of an erased subject's
  /// requests only a keyed hash is kept, in which neither the subject nor the key can be found.
  Result<bool> answer_erased(std::string_view subject_id, std::string_view key) const;
  /// For requests that touch many subjects. `begin_batch` answers what erasures() was when this key first came.
  Result<std::uint64_t> begin_batch(std::string_view key);
  Result<std::optional<Remembered>> recall_batch(std::string_view key) const;
  Result<void> remember_batch(std::string_view key, const Remembered&);
  /// Several keys with one sync.
  Result<void> remember_batches(std::span<const std::pair<std::string, Remembered>> answers);

  // ---- retention
  /// Looks at up to `lockers` lockers after `after`, and drafts the removal of all that is older than its keep, and
  /// of expired idempotency keys. A draft that turns out stale at commit is caught by the next sweep.
  Result<Sweep> prepare_sweep(std::span<const Retention> rules, std::optional<LockerId> after,
                              std::size_t lockers) const;

  // ---- erasure
  /// Durable: from now on it will be finished, also after a crash. Nothing is gone yet, but nothing can be written.
  /// Errors: not_found "vault.subject.unknown" when it was erased since it was opened.
  Result<Erasure> begin_erasure(const Subject& subject);
  /// Several under one sync; a result each.
  std::vector<Result<void>> begin_erasures(std::span<const Erasure> erasures);
  /// All who have a key, until `visit` answers false. One whose key cannot be read is passed over. Takes 10 µs or so
  /// each.
  Result<void> visit_keys(const std::function<bool(const Erasure& would_be)>& visit) const;
  /// Begun and not finished, from before a restart too.
  std::vector<Erasure> unfinished_erasures() const;
  /// Removes the encrypted keys of erased subjects from the engine's files, until `stop` returns true. Quick if nobody
  /// was erased since. Otherwise the cost follows the number of subjects.
  Result<void> scrub_keys(const std::function<bool()>& stop);
  /// Shreds the keys, then removes the records, then forgets the erasure. On return, no file of the store lets anyone
  /// read those subjects. The cost follows their number. May be repeated after a failure. Call it off the serving
  /// threads.
  Result<void> finish_erasures(std::span<const Erasure> erasures);

  /// For erasures of people who are not there: as far as last_erasure() knows they were erased now, so that a batch
  /// that has rows of theirs on their way does not bring them. Who came meanwhile is found by opening once more.
  Result<void> note_erasures(std::span<const LockerId> lockers);

  /// Grows with each finish_erasures and note_erasures, over restarts too.
  std::uint64_t erasures() const;
  /// Wipes from memory the keys of those whom another server has erased.
  void forget_keys(std::vector<Pseudonym> erased);
  /// What erasures() was right after the last erasure of whoever had this locker; nothing when there was none, or one
  /// that is longer ago than an idempotency key is remembered.
  Result<std::optional<std::uint64_t>> last_erasure(const LockerId& locker) const;
  /// The same for many, in order, with one read.
  Result<std::vector<std::optional<std::uint64_t>>> last_erasures(std::span<const LockerId> lockers) const;

  // ---- after a restore: restore.cc
  /// Records that the store was rolled back. Later record versions exceed all that the lost history can have issued.
  Result<void> note_restore();
  /// When note_restore() was last called on this store.
  std::optional<UnixMillis> restored_at() const;
  /// Visits the pseudonym of every subject whose records can be read. Returns the other lockers: their key is missing,
  /// or belongs to a later subject with the same id. finish_erasures() removes them.
  Result<std::vector<Erasure>> find_orphans(const std::function<void(const Pseudonym&)>& visit_intact) const;

  // ---- stores of earlier releases
  /// Moves the subjects' keys into the key tree until `stop` returns true; a later call continues. Until it has
  /// finished, an erasure costs as much as the store is large.
  Result<void> migrate_keys(const std::function<bool()>& stop);
  /// An estimate of its progress, or nothing if there is nothing to move.
  std::optional<unsigned> key_migration_percent() const;

  // ---- rotation
  /// Makes a new root key (unless an earlier rotation was interrupted: then that one goes on), wraps every data key
  /// anew, and drops the old root key when nothing is left under it. Records are not touched; readers and writers go
  /// on. One at a time; others wait. Backups made before need the old root key: keep the key file with them.
  Result<Rotation> rotate_root_key();

 private:
  struct Impl;
  explicit Vault(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::vault
