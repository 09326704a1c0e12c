#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vault/records/records.h"
#include "vault/schema.h"
#include "vault/vault.h"

namespace holdfast::vault {

/// Sort values, both included.
struct SortRange {
  std::int64_t low = std::numeric_limits<std::int64_t>::min(), high = std::numeric_limits<std::int64_t>::max();
  bool operator==(const SortRange&) const = default;
};

/// Which records of an index are wanted.
struct Selection {
  std::string_view index;
  bool oldest_first = false;
  /// Any of these. Each has one part per term: a subject's id, or a value as IndexTerm::values returns it.
  std::vector<std::vector<Bytes>> values;
  /// Decides by pseudonyms alone whether a record is included, before it is read. It must not call the vault.
  std::function<bool(const Pseudonym& owner, std::span<const Referenced> referenced)> includes;
  std::vector<Bytes> words{};  ///< of a search index: all of these, sorted
  SortRange range{};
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

/// Queries records across subjects, and maintains the record index.
class Queries {
 public:
  explicit Queries(Vault::Impl& impl) : impl_(&impl) {}

  // ---- references and indexes across subjects: see README.md
  /// Applies to every later draft. Existing records are indexed by maintain_records; in a small vault, on return.
  Result<void> set_schema(Schema schema);
  /// Builds and drops indexes, and removes orphans and what erasures have left in others' records, unless another thread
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

 private:
  Vault::Impl* impl_;
};

}  // namespace holdfast::vault
