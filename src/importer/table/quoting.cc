#include "importer/table/quoting.h"

namespace holdfast::importer {

void QuotingLook::look(std::string_view text) {
  for (const char c : text) {
    take(c);
    last_ = c;
  }
}

void QuotingLook::finish() {
  if (state_ == State::quoted) ++stray_;
  if (state_ == State::after_quote) end_quoted_cell();
  state_ = State::before_cell;
}

void QuotingLook::end_quoted_cell() {
  if (line_ends_ > 0 && separators_ > 0) {
    ++row_like_;
    return;
  }
  ++enclosed_;
  if (needs_quotes_ || line_ends_ + separators_ > 0) ++escaped_;
  if (row_ == dialect_.rows_above) quoted_header_ = true;
}

void QuotingLook::take(char c) {
  const bool line_end = c == '\n' || c == '\r';
  if (state_ == State::quoted) {
    if (c == '"') state_ = State::after_quote;
    if (line_end) ++line_ends_;
    if (c == dialect_.separator) ++separators_;
  } else if (line_end || c == dialect_.separator) {
    if (state_ == State::after_quote) end_quoted_cell();
    if (line_end && !(c == '\n' && last_ == '\r')) ++row_;
    state_ = State::before_cell;
  } else if (c == ' ' && dialect_.padded && state_ != State::after_equals) {
    return;
  } else if (state_ == State::after_quote) {
    needs_quotes_ = true;
    if (c != '"') ++stray_;
    state_ = c == '"' ? State::quoted : State::unquoted;
  } else if (c != '"') {
    state_ = c == '=' && state_ == State::before_cell ? State::after_equals : State::unquoted;
  } else if (state_ == State::unquoted) {
    ++stray_;
  } else {
    needs_quotes_ = state_ == State::after_equals;
    line_ends_ = separators_ = 0;
    state_ = State::quoted;
  }
}

Quoting QuotingLook::decide(bool is_copy_text) const {
  if (quoted_header_) return Quoting::csv;
  if (stray_ > 0) return is_copy_text || enclosed_ == 0 ? Quoting::literal : Quoting::ambiguous;
  if (row_like_ > 0) return is_copy_text && escaped_ == 0 ? Quoting::literal : Quoting::ambiguous;
  if (!is_copy_text || escaped_ > 0) return Quoting::csv;
  return enclosed_ == 0 ? Quoting::literal : Quoting::ambiguous;
}

}  // namespace holdfast::importer
