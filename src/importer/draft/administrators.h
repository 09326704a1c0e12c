// Recognises the columns that make a person an administrator of the app.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

/// The mapping's term `staff`.
struct StaffSql {
  std::size_t table = 0;
  std::string columns;  ///< as messages name them
  std::string when, grant, revoke;
};

struct Administrators {
  std::optional<StaffSql> sql;  ///< for the first table of people that has a certain column
  std::vector<Remark> doubts;   ///< columns and tables that may give rights, and that `sql` does not cover
};

/// A column is certain only if the SQL can restore an ordinary account without losing any other information.
Administrators find_administrators(const Source& source, const Proposal& proposal);

/// True if only SourceColumn::all_values can show whether the column marks administrators.
bool needs_role_values(const SourceTable& table, std::size_t column);

}  // namespace holdfast::importer::draft
