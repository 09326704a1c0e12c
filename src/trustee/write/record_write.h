// One write to one record: what it requires, and what it does to a draft.
#pragma once

#include "trustee/impl.h"
#include "trustee/write/writes.h"
#include "vault/records/drafts.h"
#include "vault/records/records.h"

namespace holdfast::trustee {

/// conflict "idempotency.reused".
std::unexpected<Error> key_reused();

/// A write that has been checked against the agreement. It borrows the plan and the write.
class RecordWrite {
 public:
  /// Errors: invalid "collection.append_only", "collection.single", "record.increment", "request.precondition"; those
  /// of ingest::record_from_json, ingest::check_key and check_findable.
  static Result<RecordWrite> check(const agreement::Plan& plan, agreement::CollectionIndex collection,
                                   const Write& write);

  const agreement::Collection& collection() const { return plan_->collections[collection_]; }
  /// What makes the write this one, besides its collection and its JSON. It is part of stored idempotency digests.
  std::string fingerprint() const;
  /// The error if the subject has no records. Nothing if the write then creates the subject.
  std::optional<Error> if_unknown() const;
  /// Set if the write is only for the subject who has this pseudonym.
  std::optional<Pseudonym> owner() const;
  /// The ids in its fields of type `subject`.
  std::vector<std::string_view> referenced_ids() const;
  /// The key of the parent that it names; empty if it names none.
  Bytes parent_key() const;
  /// False for the correction or removal of a keyed record, which the log distinguishes from a deposit.
  bool is_deposit() const;
  evidence::Event event(const Pseudonym& subject) const;
  /// What reads show of the record.
  struct Shown {
    /// True for a referenced person whom the writer's reads leave out.
    std::function<bool(const vault::Referenced&)> is_hidden;
    /// True if a party that cannot deposit the record would still get this tag with a read.
    std::function<bool(const KnownVersion&, const vault::StoredRecord&)> has_tag;
  };
  /// The result has no receipt. After an error the draft must be dropped.
  Result<Deposit> apply(const vault::Vault& vault, vault::Draft& draft, const Shown& shown) const;

 private:
  RecordWrite(const agreement::Plan& plan, agreement::CollectionIndex collection, const Write& write)
      : plan_(&plan), collection_(collection), write_(&write) {}
  /// Evaluates the precondition against the record that is held, and returns what the write makes of that record.
  Result<vault::Record> changed(const std::optional<vault::StoredRecord>& held, const Shown& shown) const;
  Result<Deposit> create_row(const vault::Vault& vault, vault::Draft& draft, vault::Record record) const;
  Result<Deposit> apply_to_row(const vault::Vault& vault, vault::Draft& draft, const Shown& shown) const;

  const agreement::Plan* plan_;
  agreement::CollectionIndex collection_;
  const Write* write_;
  vault::Record received_;
};

/// Errors: those of depositable() and RecordWrite::check.
Result<RecordWrite> check_write(Trustee::Impl& self, const Active& active, const Caller& caller, const Write& write);
/// RecordWrite::apply, with what reads show to `party`.
Result<Deposit> apply_write(Trustee::Impl& self, const Active& active, const std::string& party,
                            const RecordWrite& write, vault::Draft& draft);

}  // namespace holdfast::trustee
