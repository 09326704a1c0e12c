#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::importer {

/// A line of a file of ids that is not empty.
struct IdLine {
  std::uint64_t number = 0;  ///< from 1
  std::string json;          ///< as the server takes it: a bare id becomes a string, and a line of JSON stays
};

/// Reads a file with an id a line, or standard input for "-". Lines end in LF, CR LF or CR.
/// With `ids_alone`, empty cells after the id are dropped, and a line with a second cell is refused.
/// Errors: those of TextFile and of `take`; invalid "cli.list.table".
Result<void> read_id_list(const std::string& path, const std::string& encoding, bool ids_alone,
                          const std::function<Result<void>(IdLine)>& take);

/// True if IdLine::json is what the header of a column of ids usually says: "id", "Customer ID", "user_id".
bool is_column_name(std::string_view json);

}  // namespace holdfast::importer
