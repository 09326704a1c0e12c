#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "importer/table/table_row.h"
#include "importer/table/workbook.h"

namespace holdfast::importer {

/// Merged cells. Rows count from 1, and columns from 0.
struct CellRange {
  std::uint64_t first_row = 0, last_row = 0;
  std::size_t first_column = 0, last_column = 0;
};

/// A sheet's merged ranges, ordered by their first row. They follow its rows in the file (ECMA-376 Part 1, section
/// 18.3.1.55), so this takes a pass of its own. Errors: those of XmlArchive::parse; invalid "cli.import.large".
Result<std::vector<CellRange>> read_merged_ranges(XmlArchive& archive, const Workbook::Sheet& sheet);

/// Gives the rows of one pass over a sheet the values that a reader sees in merged cells. Only a range's first cell
/// stores its value, and the other cells may hold values that are not shown.
class MergeFiller {
 public:
  explicit MergeFiller(std::span<const CellRange> ranges) : rest_(ranges) {}

  /// Call it for each row in order. `header` is empty for the header and the rows above it, where a value stays in the
  /// first column of its range. Below, it goes to the named column. If the range has several, each gets a cell of the
  /// kind `merged`.
  void fill(TableRow& row, std::span<const std::string> header);

  /// Cells below the header that took their value from a row above.
  std::uint64_t filled_cells() const { return filled_cells_; }
  /// What filling has added to the sheet, for check_expansion.
  std::uint64_t added_bytes() const { return added_bytes_; }

 private:
  struct OpenRange {
    CellRange range;
    std::string text{};
    TypedCell typed{};
    bool is_in_body = false;
  };
  void put(TableRow& row, std::size_t column, const OpenRange& open);
  void put_in_named(TableRow& row, const OpenRange& open, std::span<const std::string> header);

  std::span<const CellRange> rest_;
  std::vector<OpenRange> open_;
  std::uint64_t filled_cells_ = 0, added_bytes_ = 0;
};

}  // namespace holdfast::importer
