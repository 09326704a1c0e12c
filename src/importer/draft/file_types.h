#pragma once

#include <span>

#include "importer/draft/source.h"
#include "importer/table/table_row.h"

namespace holdfast::importer::draft {

/// Gives each column of a file the narrowest type in which the import reads all of `rows`, and its sample. A column
/// without values gets the type that its name suggests. Each row has a cell for each column.
void infer_types(SourceTable& table, std::span<const TableRow> rows, bool commas_between);

}  // namespace holdfast::importer::draft
