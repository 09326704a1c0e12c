#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// What the user knows better than the rules. Names match in any case.
struct Corrections {
  std::vector<std::string> people;      ///< "TABLE", or "TABLE=ID_COLUMN"
  std::vector<std::string> owners;      ///< "TABLE.COLUMN"
  std::vector<std::string> excluded;    ///< "TABLE" or "TABLE.COLUMN"
  std::vector<std::string> categories;  ///< "TABLE.COLUMN=CATEGORY"
};

/// Records them in the tables. invalid "cli.draft.name", "cli.draft.category".
Result<void> apply_corrections(Source& source, const Corrections& corrections);

}  // namespace holdfast::importer::draft
