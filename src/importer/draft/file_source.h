#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/source.h"

namespace holdfast::importer::draft {

struct FileOptions {
  std::string encoding;                 ///< of the files that are not UTF-8
  std::string separator;                ///< empty: as each file shows
  std::vector<std::string> id_columns;  ///< names that the user gave; a row with one of them is the header
  bool samples = true;
};

/// A table for each CSV file and each visible sheet of a workbook, read as the import reads them.
/// Errors: those of open_table; invalid "cli.draft.header", "cli.draft.source". None contains a value.
Result<Source> read_files(const std::vector<std::string>& paths, const FileOptions& options);

}  // namespace holdfast::importer::draft
