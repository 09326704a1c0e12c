#pragma once

#include <string>
#include <vector>

#include "disclosure/written/values.h"

namespace holdfast::importer {

using written::TimeFormat;
using written::Writing;
using written::Zone;

/// How a file is to be read: which columns become what, and what it does not say of itself. In JSON, a column is a
/// member or a path to one.
struct MappingOptions {
  std::vector<std::string> maps;     ///< "field=Column", or "field" when both have one name; none: by name
  std::vector<std::string> only;     ///< of the columns that are taken by name, just these; none: all
  std::string subject = "subject";   ///< column of the subject's id
  std::vector<std::string> formats;  ///< "field=M/D/YYYY"
  std::string separator;             ///< between columns, as parse_separator takes it; empty: as the header shows
  std::string quotes;                ///< "csv" or "literal"; empty: as the file shows
  std::string encoding;              ///< as TextFile takes it
  std::string sheet;                 ///< a worksheet's name, or its number from 1; empty: the one that fits
  bool keep_apostrophes = false;     ///< see FormulaGuards
  bool has_literal_ids = false;      ///< ids such as 1001.0 are meant as they are written
  bool last_wins = false;            ///< a later row of a subject replaces an earlier one, as in a change log
  Writing writing;
};

}  // namespace holdfast::importer
