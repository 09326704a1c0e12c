// Searches every text column of the app's database for people's distinctive values.
#pragma once

#include <functional>

#include "mirror/residue/residue_matcher.h"
#include "mirror/source/mapping.h"

namespace holdfast::mirror {

struct ResidueMatch {
  std::string table;  ///< with its schema, quoted where SQL needs it; for a partition, its root
  std::string column;
  std::int64_t rows = 0;
};

struct Residue {
  std::vector<std::vector<ResidueMatch>> matches;  ///< by person
  std::vector<std::string> unsearched;  ///< "table" or "table.column": what the role cannot read, and foreign tables
};

/// Makes one throttled, read-only pass on its own connections. The values never reach PostgreSQL, and those that are
/// not distinctive are ignored. `progress` gets the number of rows read so far.
/// Errors: those of connect_to_source; unavailable if a table stays locked for about ten seconds.
Result<Residue> search_residue(const Mapping& mapping, const std::vector<std::vector<std::string>>& values_by_person,
                               const std::function<void(std::uint64_t rows)>& progress = {});

}  // namespace holdfast::mirror
