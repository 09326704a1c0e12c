#include "importer/table/copy_text.h"

#include <algorithm>

#include "importer/table/formula_guards.h"
#include "importer/table/table_row.h"

namespace holdfast::importer {
namespace {

/// What stands behind a backslash, and what both mean: PostgreSQL, COPY, "Text Format". MySQL leaves tabs and line ends
/// as they are behind it.
constexpr std::string_view kWritten = "bfnrtv\\\t\n", kMeant = "\b\f\n\r\t\v\\\t\n";

}  // namespace

void CopyTextLook::look(std::string_view text) {
  for (const char c : text) take(c);
}

void CopyTextLook::take(char c) {
  if (escaped_) {
    escaped_ = false;
    null_ = c == 'N' && size_ == 1;
    marker_ = c == '.' && size_ == 1 && first_cell_;
    if (!null_ && !marker_) ++(c != separator_ && kWritten.find(c) == std::string_view::npos ? others_ : escapes_);
    ++size_;
    return;
  }
  if (marker_) ++(c == '\n' || c == '\r' ? markers_ : others_);
  marker_ = false;
  if (c == separator_ || c == '\n' || c == '\r') {
    first_cell_ = c != separator_;
    if (null_) ++nulls_;
    null_ = false;
    size_ = 0;
    return;
  }
  if (null_) ++others_;  // \Nn
  null_ = false;
  escaped_ = c == '\\';
  ++size_;
}

bool UnquotedParser::feed(std::string_view text) {
  return std::ranges::all_of(text, [this](char c) { return take(c); });
}

bool UnquotedParser::take(char c) {
  too_large_ = ++row_bytes_ > kFileRowBytesMax || cells_.size() == kFileRowCellsMax;
  if (too_large_) return false;
  if (marker_ && c != '\n' && c != '\r') return false;
  marker_ = false;
  if (escaped_) {
    escaped_ = false;
    if (c == 'N' && cell_.empty()) return true;  // no value
    if (c == '.' && row_bytes_ == kCopyEndMarker.size()) {
      marker_ = true;
      cell_ = kCopyEndMarker;
      return true;
    }
    const std::size_t at = kWritten.find(c);
    if (at == std::string_view::npos && c != dialect_.separator) return false;
    cell_ += at == std::string_view::npos ? c : kMeant[at];
  } else if (c == '\\' && backslashes_) {
    escaped_ = true;
  } else if (c == dialect_.separator) {
    end_cell();
  } else if (c == dialect_.line_end) {
    if (cell_.ends_with('\r')) cell_.pop_back();
    end_cell();
    on_row_(cells_);
    cells_.clear();
    row_bytes_ = 0;
  } else {
    cell_ += c;
  }
  return true;
}

void UnquotedParser::end_cell() {
  if (dialect_.padded) {
    cell_.erase(cell_.find_last_not_of(' ') + 1);
    cell_.erase(0, cell_.find_first_not_of(' '));
  }
  if (unwrap_text_formula(cell_)) ++formulas_;
  cells_.push_back(std::move(cell_));
  cell_.clear();
}

bool UnquotedParser::finish() { return !escaped_ && ((cells_.empty() && cell_.empty()) || take(dialect_.line_end)); }

}  // namespace holdfast::importer
