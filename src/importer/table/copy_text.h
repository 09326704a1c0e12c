#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "importer/table/dialect.h"

namespace holdfast::importer {

/// The line that ends the data of COPY, as pg_dump writes it.
inline constexpr std::string_view kCopyEndMarker = "\\.";

/// Rows as PostgreSQL's COPY and MySQL's INTO OUTFILE write them when nobody asks for CSV: tabs between cells, no
/// quoting, and a backslash in front of what would end a cell. This looks whether a text has their backslashes.
class CopyTextLook {
 public:
  explicit CopyTextLook(char separator) : separator_(separator) {}
  void look(std::string_view text);
  /// Without doubt: it has \N for no value or the end marker, and no backslash that such a file can't have.
  bool is_one() const { return nulls_ + markers_ > 0 && others_ == 0; }
  /// Cells that may be meant so, where that is not certain.
  std::uint64_t escapes() const { return others_ == 0 ? escapes_ : 0; }

 private:
  void take(char c);

  char separator_;
  std::uint64_t nulls_ = 0, markers_ = 0, escapes_ = 0, others_ = 0;
  std::size_t size_ = 0;  ///< of the cell so far
  bool escaped_ = false, null_ = false, marker_ = false, first_cell_ = true;
};

/// Takes rows apart in which a quote is an ordinary character. The same calls as CsvParser's.
class UnquotedParser {
 public:
  /// `backslashes`: they are escapes, as in the text format of COPY.
  UnquotedParser(const Dialect& dialect, bool backslashes, std::function<void(std::vector<std::string>&)> on_row)
      : dialect_(dialect), backslashes_(backslashes), on_row_(std::move(on_row)) {}
  bool feed(std::string_view text);
  bool finish();
  bool is_too_large() const { return too_large_; }
  std::uint64_t formulas() const { return formulas_; }

 private:
  bool take(char c);
  void end_cell();

  Dialect dialect_;
  bool backslashes_;
  std::function<void(std::vector<std::string>&)> on_row_;
  std::vector<std::string> cells_;
  std::string cell_;
  std::size_t row_bytes_ = 0;
  std::uint64_t formulas_ = 0;
  bool escaped_ = false, marker_ = false, too_large_ = false;
};

}  // namespace holdfast::importer
