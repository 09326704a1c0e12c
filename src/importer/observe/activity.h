// Attributes a recording's rows to the account in whose turn they appeared.
#pragma once

#include <string_view>

#include "importer/draft/source.h"
#include "importer/observe/recording.h"

namespace holdfast::importer::observe {

using draft::Columns;
using draft::ForeignKey;
using draft::Source;
using draft::SourceTable;

struct MadeRow {
  std::size_t maker = 0;
  std::vector<Row> versions;  ///< the oldest first
  bool is_changed_by_other = false;
};

struct TableActivity {
  std::vector<Row> earlier;   ///< the rows from before the first turn
  std::vector<MadeRow> made;  ///< including those that were deleted later
};

/// For each of the source's tables.
using Activity = std::vector<TableActivity>;
Activity activity_of(const Source& source, const Recording& recording);

/// The table's rows in that state, with today's columns, by identity_of.
std::map<Row, Row> rows_in(const State& state, const SourceTable& table);
/// The primary key, or the whole row if there is none.
Row identity_of(const SourceTable& table, const Row& row);
Row cells_of(const Row& row, const Columns& columns);

/// Empty for NULL.
inline std::string_view cell_text(const Row& row, std::size_t at) {
  const auto& cell = row[at];
  return cell ? std::string_view(*cell) : "";
}
/// True if the text has the account's name in any case, or as hexadecimal digits. Its address has the name too.
bool has_name(std::string_view text, const Account& account);
/// The position of `part` where no letter or digit adjoins it, or npos.
std::size_t find_word(std::string_view text, std::string_view part);
/// True for a programmer's constant, such as "Blog::Post", which can stand in a mapping.
bool is_constant(std::string_view value, const Recording& recording);

}  // namespace holdfast::importer::observe
