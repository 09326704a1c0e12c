#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "importer/table/options.h"

namespace holdfast::importer {

/// How a table is written, as its first rows show it.
struct Dialect {
  char separator = ',';
  bool padded = false;           ///< a space stands behind each separator, as people type
  std::size_t begin = 0;         ///< behind a line "sep=;", which spreadsheets take for no row
  std::uint64_t rows_above = 0;  ///< titles and empty rows above the header
  std::size_t columns = 0;       ///< of the header; 0 if no row has the subject's column
  char line_end = '\n';          ///< a carriage return in files of the classic Mac OS
};

/// The header is the first of the table's first rows that has the subject's column, and what separates it is the
/// character with which it has that. `begin`: the file's begin. invalid "cli.import.separator".
Result<Dialect> find_dialect(std::string_view begin, const MappingOptions& options);

}  // namespace holdfast::importer
