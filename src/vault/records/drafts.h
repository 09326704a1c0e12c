#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "storage/store.h"
#include "vault/index/index.h"
#include "vault/records/records.h"
#include "vault/schema.h"
#include "vault/vault.h"

namespace holdfast::vault {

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

/// What a put answers that meets another: conflict "vault.record.version".
std::unexpected<Error> wrong_version();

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

/// Changes to one subject, encrypted and ready, of which nothing is on disk before Drafts::commit: the trustee puts
/// the evidence between. Dropping a draft drops the changes. For one thread at a time.
class Draft {
 public:
  Draft(Draft&&) noexcept = default;
  Draft& operator=(Draft&&) noexcept = default;
  const Subject& subject() const { return subject_; }
  /// Nothing to write: every deposit in it was there already.
  bool empty() const { return change_.puts.empty() && change_.deletes.empty(); }
  /// As Vault::has_records, once the draft is committed.
  bool has_records() const { return change_.expected != 0 || !empty(); }
  /// What it holds in memory, about.
  std::size_t size_bytes() const;

 private:
  friend class Vault;
  friend class Drafts;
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
  std::vector<ParentLink> parents_;         ///< likewise, of other subjects
  std::uint64_t orphan_scans_ = 0;          ///< EntryState::orphan_scans when it was begun
  std::map<Bytes, UnixMillis> held_orphans_;  ///< back-pointers to lost parents, and when their holds end
};

/// What drafts are about to change, so that the items that they need are read together.
struct Target {
  CollectionId collection = 0;
  bool has_rows = false;
};

struct DraftRequest {
  std::string_view subject_id;
  bool may_create = false;
  std::vector<Target> targets{};
};

/// Changes a subject's records.
class Drafts {
 public:
  explicit Drafts(Vault::Impl& impl) : impl_(&impl) {}

  // ---- writing: begin, then any of put, append and remember, then commit
  Result<Draft> begin(Subject subject) const;
  /// One result per subject, with all reads in flight together; an error is passed through. `records` is empty, or has
  /// the encoded record that each subject is expected to get, whose unique values are then looked up too.
  std::vector<Result<Draft>> begin(std::vector<Result<Subject>> subjects, const Target&,
                                   std::span<const ByteView> records = {}) const;
  /// Opens the subjects too, who must be distinct. Errors: those of Vault::open and Vault::open_or_create.
  std::vector<Result<Draft>> begin(std::span<const DraftRequest> requests);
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

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
