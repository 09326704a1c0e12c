#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/secret.h"
#include "storage/store.h"
#include "vault/keys/root_keys.h"
#include "vault/names.h"

namespace holdfast::vault {

class Answers;
class Drafts;
class Files;
class KeyMaintenance;
class Lifecycle;
class LookupIndex;
class Queries;
class Records;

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
/// Does the mark of an erased subject keep its id from being used again?
inline bool is_marked_as_erased(const Error& error) { return error.slug == "subject.erased"; }
/// Was a value to be taken that another subject has, and that is to be unique?
inline bool is_taken(const Error& error) { return error.slug == "vault.find.taken"; }
inline bool is_unknown_parent(const Error& error) { return error.slug == "vault.parent.unknown"; }
/// Does a record reference a subject or a parent that does not exist?
inline bool is_unknown_reference(const Error& error) {
  return error.slug == "vault.reference.unknown" || is_unknown_parent(error);
}
/// Do several have what one was to be found by?
inline bool is_found_twice(const Error& error) { return error.slug == "vault.find.several"; }

/// not_found "vault.subject.unknown".
std::unexpected<Error> unknown_subject();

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
  friend class Answers;
  friend class Drafts;
  friend class Lifecycle;
  friend class Records;
  Subject() = default;
  LockerId locker_;
  Pseudonym pseudonym_;
  Key256 key_;
  std::string id_;              ///< when it was opened by it
  std::uint64_t erasures_ = 0;  ///< finished by the vault when this was opened: unchanged, the key still stands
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
///
/// This class opens subjects. The other operations are grouped in facades with a header each, so that a change to one
/// recompiles only its callers. The facades are thread-safe too.
class Vault {
 public:
  /// Makes the vault's own key at the first start. `store`, `roots` and `clock` must outlive it.
  /// Errors: corrupt "vault.root_key.missing", "vault.keys.missing" (records without their keys: half of
  /// a backup was restored), and those of the store.
  /// A store of format 6 first has its keys migrated, which writes, and calls `on_migration` with a percentage.
  static Result<std::unique_ptr<Vault>> create(storage::Store& store, RootKeys& roots, const Clock& clock,
                                               const std::function<void(unsigned)>& on_migration = {});
  /// Succeeds if `roots` open the store's keys, and these are whole. It writes nothing to a store that has any.
  static Result<void> check_keys(storage::Store& store, RootKeys& roots);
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
  /// Errors: as open; unavailable "vault.subject.erasing" while what is left of an erasure still goes; conflict
  /// "subject.erased" while the id has the mark of an erased subject.
  Result<Subject> open_or_create(std::string_view subject_id);
  /// The same for many at one sync; one result per id, in order. An id that occurs twice is opened twice.
  std::vector<Result<Subject>> open_or_create(std::span<const std::string_view> subject_ids);
  /// Was anything ever written for this subject? A key alone remains of a refused deposit, of an objection that
  /// precedes the first deposit, and of a restore whose keys are newer than its records.
  Result<bool> has_records(const LockerId& locker) const;
  /// Returns once the commits that were under way at the call have finished.
  void wait_for_commits();
  /// Where a subject's records lie, whether there are any or not.
  LockerId locker_of(std::string_view subject_id) const;
  /// Lockers that hold records, in the order of their ids, after `after` (nothing: from the start), at most `count`;
  /// none: there are no more.
  Result<std::vector<LockerId>> list(std::optional<LockerId> after, std::size_t count) const;
  /// The subject of one of them. not_found "vault.subject.unknown".
  Result<Subject> open_locker(const LockerId& locker) const;

  // ---- operations; each object lives as long as the vault
  Records& records();  ///< records/records.h
  const Records& records() const;
  Drafts& drafts();  ///< records/drafts.h
  const Drafts& drafts() const;
  Answers& answers();  ///< records/answers.h
  const Answers& answers() const;
  LookupIndex& lookups();  ///< index/lookup_index.h
  const LookupIndex& lookups() const;
  Queries& queries();  ///< index/queries.h
  const Queries& queries() const;
  Files& files();  ///< files/uploads.h
  const Files& files() const;
  Lifecycle& lifecycle();  ///< lifecycle/lifecycle.h
  const Lifecycle& lifecycle() const;
  KeyMaintenance& keys();  ///< keys/key_maintenance.h
  const KeyMaintenance& keys() const;

  struct Impl;  ///< what the operations share; private to this library (vault_impl.h)

 private:
  struct Facades;

  explicit Vault(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
  std::unique_ptr<Facades> facades_;
};

}  // namespace holdfast::vault
