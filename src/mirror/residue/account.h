// An erasure is "checked" only if the mapping accounts for every place where the app keeps data.
#pragma once

#include "mirror/source/catalogue.h"
#include "mirror/source/mapping.h"

namespace holdfast::mirror {

/// What is neither mapped nor declared unrelated, by the names that the mapping would use.
struct Undeclared {
  std::vector<std::string> tables, volumes;
  std::vector<std::string> upload_columns;  ///< of mapped tables

  /// A sentence for each kind that has any, which ends with the line that declares them unrelated.
  std::vector<std::string> describe() const;
};

/// It reads the first rows of each mapped table. Errors: those of Connection.
Result<Undeclared> find_undeclared(Connection& source, const Mapping& mapping, const Catalogue& catalogue);

}  // namespace holdfast::mirror
