#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "importer/table/input_file.h"

namespace holdfast::importer {

/// True for a zip archive that may be an .xlsx workbook. `head` is the start of the file.
bool may_be_xlsx(std::string_view head);

/// Refuses workbooks, archives and other binary formats, with advice for each. It may read on in a file that it
/// refuses. invalid "cli.import.zipped".
Result<void> require_text(InputFile& file);

/// True unless the name says JSON. A final ".gz" does not count.
bool is_named_as_table(std::string_view path);
/// The file's name without its folder, ".gz" and its extension, case-folded.
std::string folded_stem(std::string_view path);

}  // namespace holdfast::importer
