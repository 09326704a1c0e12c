#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "importer/table/table_row.h"

namespace holdfast::importer {

/// A spreadsheet rounds a number to this many digits.
inline constexpr std::size_t kSpreadsheetDigits = 15;

/// The number of a worksheet's cell, as a text field gets it and as a typed field does.
struct NumberCell {
  std::string shown;
  TypedCell typed;
  bool is_tidied = false;  ///< binary noise after the 15th digit was removed, as in 0.30000000000000004
};

/// The number format of a cell (ECMA-376 Part 1, sections 18.8.30 and 18.8.31), as far as it changes what the number
/// means: a date, a time of day or a duration, or digits in a mask such as 00000. Currency signs, per cent signs and
/// rounding for display are ignored.
class CellFormat {
 public:
  CellFormat() = default;
  static CellFormat built_in(std::uint64_t id);
  static CellFormat parse(std::string_view code);

  /// `stored` is the number as the workbook has it. Returns nothing if that is no finite number.
  std::optional<NumberCell> read(std::string_view stored, bool counts_from_1904) const;

 private:
  enum class Kind : std::uint8_t { number, date, date_time, clock, elapsed };
  void read_date(double serial, bool counts_from_1904, NumberCell& out) const;

  Kind kind_ = Kind::number;
  std::string mask_, mask_above_;       ///< the second one applies above the limit
  std::optional<std::uint64_t> limit_;  ///< of a condition such as [<=99999]
};

}  // namespace holdfast::importer
