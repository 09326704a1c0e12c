#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "importer/table/table_row.h"

namespace holdfast::importer {

/// The header of a table and those below it, where files were joined: each may have the columns in an order of its own.
class Headers {
 public:
  enum class Row {
    values,  ///< its cells are in the order of the first header now
    header,  ///< it names the same columns
    other    ///< it names columns, and not the same ones
  };
  /// `subject`: the column of the subject's id.
  Headers(std::vector<std::string> first, std::string_view subject, const agreement::Collection& collection);
  Row take(TableRow& row);

 private:
  bool set_order(std::span<const std::string> cells);
  bool is_other_header(std::span<const std::string> cells) const;
  bool cut_off_header(std::vector<std::string>& cells, std::vector<std::string>& header) const;
  template <class Cell>
  void put_in_order(std::vector<Cell>& cells) const;

  std::vector<std::string> names_, known_;  ///< of the first header; and what else a column may be called. Folded
  std::string subject_;
  std::vector<std::size_t> order_;  ///< where each of names_ is now; empty: in its place
};

}  // namespace holdfast::importer
