#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"
#include "importer/table/options.h"

namespace holdfast::importer {

/// What the columns of a table are most likely, where they are not called as the fields are: "E-Mail Address" is the
/// field with the category user.contact.email, if there is one such field and one such column.
struct ColumnGuess {
  std::string subject;                ///< the column of the subject's id; empty: none is certain
  std::vector<std::string> maps;      ///< "email=E-Mail Address", as MappingOptions::maps has them
  std::vector<std::string> left_out;  ///< columns that may be anything
  std::vector<std::string> without;   ///< fields that no column was found for
  bool lacks_key = false;             ///< of a collection with one
  bool is_whole() const { return !subject.empty() && !lacks_key && !maps.empty(); }
};
/// `subject`: the column that somebody named for it, taken if it is there.
ColumnGuess guess_columns(const agreement::Collection& collection, const std::vector<std::string>& header,
                          const std::string& subject);

/// True for names that tables of people often give a column, such as "E-Mail" and "id".
bool is_usual_column_name(std::string_view name);

/// The names of a table's columns. Errors: as read_csv_chunks.
Result<std::vector<std::string>> read_header(const std::string& path, const MappingOptions& options);

}  // namespace holdfast::importer
