#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace holdfast::importer::postgres {

/// A value in PostgreSQL's text form.
struct Cell {
  std::string_view text;
  bool is_null = false;
};

/// Splits one row that COPY TO wrote in its text format (PostgreSQL manual, COPY, "File Formats"). Escapes are decoded
/// in place, so `cells` point into `line`. False for an escape that COPY TO does not write.
bool split_copy_line(std::span<char> line, std::vector<Cell>& cells);

}  // namespace holdfast::importer::postgres
