#pragma once

#include "importer/table/input_file.h"
#include "importer/table/table.h"

namespace holdfast::importer {

/// A table with a separator between its columns: CSV, TSV, or the text format of a database.
Result<std::unique_ptr<Table>> open_text_table(InputFile file, const MappingOptions& options);

}  // namespace holdfast::importer
