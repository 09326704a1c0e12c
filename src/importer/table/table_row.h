#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::importer {

/// Limits on one row of a file. They include the columns that are left out, so they exceed the limit on a record.
inline constexpr std::size_t kFileRowBytesMax = 8u << 20;
inline constexpr std::size_t kFileRowCellsMax = 65'536;
/// The header must be among this many rows at the top.
inline constexpr std::size_t kHeaderRowsMax = 20;

/// What a workbook knows about a cell beyond the text that it shows.
struct TypedCell {
  enum class Kind : std::uint8_t {
    text,           ///< read like a cell of a CSV file
    number,         ///< `value` has it, with a point before the decimals
    long_exact,     ///< a number with significant digits after the 15th
    long_doubtful,  ///< a number of 16 digits or more that a spreadsheet may have rounded to 15
    rounded,        ///< a number of 16 digits or more whose last digits are lost
    date,           ///< `value` has it, with its time of day
    early_date,     ///< a date before March 1900, which spreadsheet programs count differently
    error,          ///< the result of a formula that failed
    uncomputed,     ///< a formula without a stored result
    merged,         ///< one value that spans several named columns
  };
  Kind kind = Kind::text;
  std::string value;
};

struct TableRow {
  std::uint64_t number = 0;  ///< from 1, as spreadsheets count
  std::vector<std::string> cells;
  std::vector<TypedCell> typed;  ///< one for each cell of a worksheet; empty for a text
};

}  // namespace holdfast::importer
