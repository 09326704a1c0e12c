#pragma once

#include <csv.h>

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "importer/table/formula_guards.h"
#include "importer/table/table_row.h"

namespace holdfast::importer {

/// libcsv's parser with rows as its only event. An empty line is a row without cells, as spreadsheets count.
/// Two things are none of a cell: the mark of a file that was joined to another, in front of a row; and the formula by
/// which spreadsheets are kept from dropping zeros, ="00123".
class CsvParser {
 public:
  /// `padded`: spaces around a cell are none of it. Otherwise they belong to it.
  CsvParser(char separator, bool padded, std::function<void(std::vector<std::string>&)> on_row)
      : on_row_(std::move(on_row)) {
    csv_init(&parser_, CSV_STRICT | CSV_STRICT_FINI | CSV_REPALL_NL);
    // libcsv grows its buffer by 128 bytes at a time, which is quadratic for a long cell if realloc copies.
    csv_set_blk_size(&parser_, 128u << 10);
    csv_set_delim(&parser_, static_cast<unsigned char>(separator));
    csv_set_space_func(
        &parser_, padded ? [](unsigned char c) { return c == ' ' ? 1 : 0; } : [](unsigned char) { return 0; });
  }
  ~CsvParser() { csv_free(&parser_); }
  CsvParser(const CsvParser&) = delete;
  CsvParser& operator=(const CsvParser&) = delete;

  bool feed(std::string_view bytes) {
    std::string joined;
    if (held_) {
      joined = "=" + std::string(bytes);
      bytes = joined;
    }
    held_ = bytes.ends_with('=');  // until it shows whether a quote follows
    if (held_) bytes.remove_suffix(1);
    std::size_t at = 0, mark = bytes.find(kMark), formula = bytes.find(kFormula);
    while (std::min(mark, formula) != std::string_view::npos) {
      const std::size_t next = std::min(mark, formula);
      if (!parse(bytes.substr(at, next - at))) return false;
      at = next;
      if (next == mark) {
        if (parser_.pstate == kBeforeRow) at += kMark.size();
        mark = bytes.find(kMark, next + kMark.size());
      } else {
        if (parser_.pstate == kBeforeRow || parser_.pstate == kBeforeCell) ++at, ++formulas_;
        formula = bytes.find(kFormula, next + kFormula.size());
      }
    }
    return parse(bytes.substr(at));
  }
  bool finish() { return (!held_ || parse("=")) && csv_fini(&parser_, &on_cell, &on_end, this) == 0 && !too_large_; }
  /// Parsing stopped at a row that exceeds kFileRowBytesMax or kFileRowCellsMax.
  bool is_too_large() const { return too_large_; }
  /// The number of cells that were written as ="00123".
  std::uint64_t formulas() const { return formulas_; }

 private:
  static constexpr std::string_view kMark = "\xEF\xBB\xBF", kFormula = "=\"";
  static constexpr int kBeforeRow = 0, kBeforeCell = 1;  ///< libcsv's states, which its header has no names for

  bool parse(std::string_view bytes) {
    // Small slices let an endless cell be noticed before it fills the memory.
    constexpr std::size_t kSliceBytes = 16u << 10;
    while (!bytes.empty() && !too_large_) {
      const std::size_t size = std::min(bytes.size(), kSliceBytes);
      row_bytes_ += size;
      if (csv_parse(&parser_, bytes.data(), size, &on_cell, &on_end, this) != size) return false;
      too_large_ = too_large_ || row_bytes_ > kFileRowBytesMax;
      bytes.remove_prefix(size);
    }
    return !too_large_;
  }
  static void on_cell(void* data, std::size_t size, void* self) {
    auto& parser = *static_cast<CsvParser*>(self);
    parser.too_large_ = parser.too_large_ || parser.cells_.size() == kFileRowCellsMax;
    if (parser.too_large_) return;
    // The formula may itself be quoted as a cell: "=""00123""".
    std::string& cell = parser.cells_.emplace_back(std::string_view(static_cast<const char*>(data), size));
    if (unwrap_text_formula(cell)) ++parser.formulas_;
  }
  static void on_end(int end, void* self) {
    auto& parser = *static_cast<CsvParser*>(self);
    if (parser.too_large_) return;
    parser.row_bytes_ = 0;
    const bool of_crlf = parser.cells_.empty() && end == '\n' && parser.ended_by_ == '\r';
    parser.ended_by_ = end;
    if (of_crlf) return;
    parser.on_row_(parser.cells_);
    parser.cells_.clear();
  }
  csv_parser parser_{};
  std::function<void(std::vector<std::string>&)> on_row_;
  std::vector<std::string> cells_;
  std::size_t row_bytes_ = 0;
  std::uint64_t formulas_ = 0;
  int ended_by_ = 0;
  bool too_large_ = false;
  bool held_ = false;  ///< a "=" at the end of what was fed
};

}  // namespace holdfast::importer
