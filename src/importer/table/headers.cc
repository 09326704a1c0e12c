#include "importer/table/headers.h"

#include <algorithm>

#include "disclosure/unicode.h"

namespace holdfast::importer {
namespace {

std::string column_name(std::string_view name) { return disclosure::fold_case(disclosure::trimmed(name)); }

/// Cheaply, since each cell of a table is asked.
bool is_called(std::string_view cell, std::string_view name) {
  if (cell.size() < name.size()) return false;
  const std::string_view shown = disclosure::trimmed(cell);
  if (shown.size() != name.size() || shown.empty()) return false;
  const bool ascii = static_cast<unsigned char>(shown.front()) < 0x80;
  return (!ascii || (shown.front() | 0x20) == (name.front() | 0x20)) && column_name(shown) == name;
}

}  // namespace

Headers::Headers(std::vector<std::string> first, std::string_view subject, const agreement::Collection& collection)
    : names_(std::move(first)), subject_(column_name(subject)) {
  for (std::string& name : names_) name = column_name(name);
  known_ = names_;
  known_.emplace_back("subject");
  for (const agreement::Field& field : collection.fields) known_.push_back(column_name(field.name));
  if (collection.key) known_.push_back(column_name(*collection.key));
}

/// False when `cells` are not the names of the same columns.
bool Headers::set_order(std::span<const std::string> cells) {
  const std::size_t width = names_.size();
  const auto is_empty = [](const std::string& cell) { return disclosure::trimmed(cell).empty(); };
  if (cells.size() < width || !std::ranges::all_of(cells.subspan(width), is_empty)) return false;
  std::vector<std::string> now;
  for (const std::string& cell : cells.first(width)) now.push_back(column_name(cell));
  std::vector<std::size_t> order;
  for (const std::string& name : names_) {
    const auto found = std::ranges::find(now, name);
    if (found == now.end()) return false;
    order.push_back(static_cast<std::size_t>(found - now.begin()));
    *found = "\n";  // no name: each is taken once
  }
  order_ = std::ranges::is_sorted(order) ? std::vector<std::size_t>() : std::move(order);
  return true;
}

/// Names of columns, of which some are others than the first header's.
bool Headers::is_other_header(std::span<const std::string> cells) const {
  const auto is_known = [this](const std::string& cell) {
    const std::string name = column_name(cell);
    return !name.empty() && std::ranges::find(known_, name) != known_.end();
  };
  const auto subject = static_cast<std::size_t>(std::ranges::find(names_, subject_) - names_.begin());
  const std::size_t at = order_.empty() || subject >= order_.size() ? subject : order_[subject];
  return at < cells.size() && is_known(cells[at]) && std::ranges::count_if(cells, is_known) > 1;
}

/// Of a file whose last line has no end, when another was joined to it: "a-14,Ann,Ulmsubject,city,name".
bool Headers::cut_off_header(std::vector<std::string>& cells, std::vector<std::string>& header) const {
  const std::size_t width = names_.size();
  if (width < 2 || cells.size() != 2 * width - 1) return false;
  std::vector<std::string> left = names_;
  for (std::size_t i = width; i < cells.size(); ++i) {
    const auto found = std::ranges::find(left, column_name(cells[i]));
    if (found == left.end()) return false;
    left.erase(found);
  }
  std::string& last = cells[width - 1];
  const std::string& name = left.front();
  if (name.empty() || last.size() < name.size() || column_name(last.substr(last.size() - name.size())) != name)
    return false;
  header.assign(cells.begin() + static_cast<std::ptrdiff_t>(width) - 1, cells.end());
  header.front() = name;
  last.resize(last.size() - name.size());
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  if (last.ends_with(kMark)) last.resize(last.size() - kMark.size());
  cells.resize(width);
  return true;
}

template <class Cell>
void Headers::put_in_order(std::vector<Cell>& cells) const {
  if (order_.empty() || cells.size() < names_.size()) return;
  std::vector<Cell> out;
  out.reserve(cells.size());
  for (const std::size_t at : order_) out.push_back(std::move(cells[at]));
  out.insert(out.end(), std::make_move_iterator(cells.begin() + static_cast<std::ptrdiff_t>(names_.size())),
             std::make_move_iterator(cells.end()));
  cells = std::move(out);
}

Headers::Row Headers::take(TableRow& row) {
  std::vector<std::string>& cells = row.cells;
  if (std::ranges::any_of(cells, [this](const std::string& cell) { return is_called(cell, subject_); })) {
    if (set_order(cells)) return Row::header;
    if (is_other_header(cells)) return Row::other;
  }
  std::vector<std::string> header;
  const bool joined = cut_off_header(cells, header);
  put_in_order(cells);
  put_in_order(row.typed);
  if (joined) set_order(header);
  return Row::values;
}

}  // namespace holdfast::importer
