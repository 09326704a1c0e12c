#pragma once

#include <cstdint>
#include <string_view>

#include "importer/table/dialect.h"

namespace holdfast::importer {

/// What a double quote means in a table with tabs or bars between its columns. Spreadsheets and pandas enclose cells in
/// quotes, as in CSV. Databases write a quote as an ordinary character, and a CSV parser would join all rows between
/// two of them.
enum class Quoting : std::uint8_t { csv, literal, ambiguous };

/// Reads a text as CSV would, and collects the evidence for each meaning.
class QuotingLook {
 public:
  explicit QuotingLook(const Dialect& dialect) : dialect_(dialect) {}
  void look(std::string_view text);
  /// Call it at the end of the file, and not at the end of a pipe's preview.
  void finish();

  /// `is_copy_text`: the file has the \N of a database's text format.
  Quoting decide(bool is_copy_text) const;
  bool has_quotes() const { return enclosed_ + row_like_ + stray_ > 0; }
  /// Only a CSV writer quotes the names of columns.
  bool has_quoted_header() const { return quoted_header_; }
  /// Cells are enclosed, and nothing shows that a CSV writer did it.
  bool has_unexplained_quotes() const { return enclosed_ > 0 && escaped_ == 0 && !quoted_header_; }

 private:
  enum class State : std::uint8_t { before_cell, after_equals, unquoted, quoted, after_quote };
  void take(char c);
  void end_quoted_cell();

  Dialect dialect_;
  State state_ = State::before_cell;
  std::uint64_t enclosed_ = 0;  ///< cells that are well-formed CSV
  std::uint64_t escaped_ = 0;   ///< those of them that need their quotes
  std::uint64_t row_like_ = 0;  ///< well-formed cells with a line end and a separator, which may be several rows
  std::uint64_t stray_ = 0;     ///< quotes that CSV does not allow
  std::uint64_t row_ = 0;
  std::size_t line_ends_ = 0, separators_ = 0;  ///< in the current quoted cell
  bool needs_quotes_ = false, quoted_header_ = false;
  char last_ = '\0';
};

}  // namespace holdfast::importer
