#pragma once

#include <cstdint>

#include "importer/table/table.h"
#include "importer/table/workbook.h"

namespace holdfast::importer {

struct SheetCounts {
  std::uint64_t hidden_rows = 0;     ///< with values
  std::uint64_t tidied_numbers = 0;  ///< see NumberCell
  std::uint64_t text_formulas = 0;   ///< texts that were written as ="00123"
};

/// Streams the rows of a sheet that have a value. A row ends with its last value.
/// Errors: those of XmlArchive::parse; invalid "cli.import.large".
Result<SheetCounts> read_sheet(XmlArchive& archive, const Workbook& workbook, const Workbook::Sheet& sheet,
                               const Table::OnRow& take);

}  // namespace holdfast::importer
