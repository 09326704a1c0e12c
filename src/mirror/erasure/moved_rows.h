// Reads what has become of the rows that were a person's, and now have another owner or none.
#pragma once

#include "mirror/erasure/live_rows.h"

namespace holdfast::mirror {

/// Those with the person's content.
struct MovedRows {
  std::map<const CollectionMapping*, std::int64_t> counts;
  /// The locations that any moved row names, also a blanked one: by store, and then by path.
  std::map<std::string, std::map<std::string, const CollectionMapping*>> files;

  /// The collection of the row that names this file or one of its folders; null if there is none.
  const CollectionMapping* holder_of(const std::string& store, const std::string& path) const;
};

/// An empty `subject` stands for anybody, so that no row is left out as still theirs. Errors: those of LiveRows.
Result<MovedRows> read_moved_rows(const LiveRows& live, const std::string& subject, std::span<const RowIds> former);

/// The collections with content in rows that are joined to a former row. The mirror may never have seen those rows as
/// the person's, so they may also be somebody else's later additions.
Result<std::vector<const CollectionMapping*>> find_moved_parts(const LiveRows& live, const std::string& subject,
                                                               std::span<const RowIds> former);

}  // namespace holdfast::mirror
