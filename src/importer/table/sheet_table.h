#pragma once

#include "importer/table/input_file.h"
#include "importer/table/table.h"

namespace holdfast::importer {

/// One sheet of an .xlsx workbook: the one that --sheet names, or else the only visible one that has the subject's
/// column, or of several such the one named like the collection. invalid "cli.import.sheet" if that leaves a choice.
Result<std::unique_ptr<Table>> open_sheet_table(InputFile file, const MappingOptions& options,
                                                std::string_view collection);

}  // namespace holdfast::importer
