#include "importer/table/formula_guards.h"

#include <utility>

namespace holdfast::importer {
namespace {

bool has_guard_sign(std::string_view cell) { return cell.starts_with('\'') || cell.starts_with('`'); }

/// 'Ann' is quoted, and to remove one of its quotes would be wrong.
bool is_wrapped(std::string_view cell) { return cell.size() > 1 && cell.back() == cell.front(); }

/// Dutch and Afrikaans names: 't Hooft, 's-Hertogenbosch.
bool is_elision(std::string_view cell) {
  return cell.size() > 3 && cell[0] == '\'' && std::string_view("tsnTSN").find(cell[1]) != std::string_view::npos &&
         (cell[2] == ' ' || cell[2] == '-');
}

bool is_address(std::string_view value) {
  return value.find('@') != std::string_view::npos && value.find_first_of(" '") == std::string_view::npos;
}

/// A spreadsheet would take the value for a formula, a number or a date.
bool needs_guard(std::string_view value) {
  if (value.empty()) return false;
  return std::string_view("=+-@\t\r").find(value.front()) != std::string_view::npos ||
         (value.find_first_not_of("0123456789 .,:/()-") == std::string_view::npos &&
          value.find_first_of("0123456789") != std::string_view::npos);
}

bool has_certain_guard(std::string_view cell) {
  if (cell.starts_with('\t')) return needs_guard(cell.substr(1));
  return has_guard_sign(cell) && !is_wrapped(cell) && (needs_guard(cell.substr(1)) || is_address(cell.substr(1)));
}

bool has_possible_guard(std::string_view cell) {
  return has_guard_sign(cell) && !is_wrapped(cell) && !is_elision(cell);
}

}  // namespace

bool unwrap_text_formula(std::string& cell) {
  if (cell.size() < 3 || !cell.starts_with("=\"") || !cell.ends_with('"')) return false;
  const std::string_view text = std::string_view(cell).substr(2, cell.size() - 3);
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"' && (++i == text.size() || text[i] != '"')) return false;
    out += text[i];
  }
  cell = std::move(out);
  return true;
}

std::string note_on_text_formulas(std::uint64_t cells) {
  return "cells written as =\"00123\" were read without the formula: " + std::to_string(cells);
}

void FormulaGuards::look(std::string_view cell) {
  if (cell.empty()) return;
  if (!has_possible_guard(cell)) {
    ++plain_;
    return;
  }
  ++guarded_;
  certain_ = certain_ || has_certain_guard(cell);
  if (needs_guard(cell.substr(1))) return;
  words_ = true;
  addresses_ = addresses_ || is_address(cell.substr(1));
}

std::string_view FormulaGuards::without(std::string_view cell) const {
  if (!has_guard_sign(cell) && !cell.starts_with('\t')) return cell;
  return has_certain_guard(cell) || (everywhere_ && has_possible_guard(cell)) ? cell.substr(1) : cell;
}

bool FormulaGuards::is_doubtful(std::string_view value) { return value.starts_with('\'') && !is_elision(value); }

}  // namespace holdfast::importer
