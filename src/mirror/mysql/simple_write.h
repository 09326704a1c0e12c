// The parts of a DELETE or UPDATE of one table. From them, a SELECT can show what the statement would write.
#pragma once

#include <optional>
#include <string>

namespace holdfast::mirror::mysql {

struct SimpleWrite {
  std::string table;        ///< without quotes and its database
  std::string alias;        ///< as the statement calls the table
  std::string from, where;  ///< `where` is the statement's end
  std::string assignments;  ///< empty in a DELETE

  std::string select_rows() const { return "SELECT " + alias + ".* FROM " + from + " WHERE " + where; }
};

/// Nothing for any other statement, and for one with a comment, a modifier, ORDER BY or LIMIT.
std::optional<SimpleWrite> parse_simple_write(std::string_view sql);

}  // namespace holdfast::mirror::mysql
