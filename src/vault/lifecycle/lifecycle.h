#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "vault/records/drafts.h"
#include "vault/vault.h"

namespace holdfast::vault {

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
  bool leaves_mark = true;  ///< false for a key that belonged to nobody, as after a refused deposit
};

/// When the mark of a subject who was erased at `erased` ends: at the first midnight (UTC) after `remember`.
UnixMillis end_of_mark(UnixMillis erased, std::chrono::seconds remember);

/// Ends the life of records: retention, erasure and legal holds. Also reconciles a restored store.
class Lifecycle {
 public:
  explicit Lifecycle(Vault::Impl& impl) : impl_(&impl) {}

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
  /// Shreds the keys, then removes the records, then forgets the erasure. On return, no file of the store lets anyone
  /// read those subjects. The cost follows their number. May be repeated after a failure. Call it off the serving
  /// threads. For `remember`, their ids are marked, and get no new key.
  Result<void> finish_erasures(std::span<const Erasure> erasures, std::chrono::seconds remember = {});

  // ---- the marks of erased ids: erased_marks.cc
  Result<std::vector<bool>> are_marked(std::span<const LockerId> lockers) const;
  /// Lets these ids be used again.
  Result<void> remove_marks(std::span<const LockerId> lockers);
  Result<void> drop_ended_marks();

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

  // ---- while a recovery is unsettled: newcomers.cc
  /// From now on, new subjects get pseudonyms that is_newcomer() recognises. This lasts through restarts and backups,
  /// as does the caller's `note`. A further call only replaces the note.
  Result<void> mark_newcomers(ByteView note);
  /// Afterwards nobody is a newcomer.
  Result<void> accept_newcomers();
  /// Nothing unless newcomers are being marked.
  std::optional<Bytes> newcomers_note() const;
  /// It reads nothing. It also holds for one in 2^32 of the other subjects.
  bool is_newcomer(const Pseudonym& subject) const;

  // ---- legal holds: holds.cc
  /// Copies a subject's records of one collection into a hold. Call it between begin_erasures and finish_erasures,
  /// after wait_for_commits; it may be repeated. `record` is called before the hold is stored. Nothing if nothing is to
  /// be kept.
  Result<std::optional<Hold>> place_hold(const Erasure&, const HoldRule&,
                                         const std::function<Result<void>(const Hold&)>& record);
  /// not_found "vault.subject.unknown" once the hold has ended.
  Result<Hold> read_hold(const Subject& hold) const;

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
