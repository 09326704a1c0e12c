#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "vault/lookup.h"
#include "vault/records/record.h"
#include "vault/schema.h"
#include "vault/vault.h"

namespace holdfast::vault {

/// The one record of a collection, or a row that was read by its key.
struct StoredRecord {
  /// Serves as ETag. That of a single record only grows for a subject id, across erasures and restores too. That of a
  /// row is Records::row_version.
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

/// Somebody on whom a collection holds something.
struct Holder {
  Pseudonym pseudonym;
  std::string id;  ///< empty: nothing was deposited by it since ids are kept
};
struct Holders {
  std::vector<Holder> found;     ///< in the order of their lockers
  std::optional<LockerId> next;  ///< go on after this one; nothing: these were the last
};

/// Reads a subject's records, and lists the subjects of a collection.
class Records {
 public:
  explicit Records(Vault::Impl& impl) : impl_(&impl) {}

  /// The id under which the collection holds records of the subject; empty if it stores none.
  Result<std::string> id_in(const Subject& subject, CollectionId collection) const;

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

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
