#include "importer/table/merged_cells.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace holdfast::importer {
namespace {

constexpr std::size_t kMergedRangesMax = 4'000'000;

/// Reads a reference such as "AB12".
bool parse_cell_reference(std::string_view text, std::uint64_t& row, std::size_t& column) {
  const std::size_t letters = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ");
  if (letters == 0 || letters > 3) return false;
  column = 0;
  for (const char c : text.substr(0, letters)) column = 26 * column + static_cast<std::size_t>(c - 'A' + 1);
  --column;
  return std::from_chars(text.data() + letters, text.data() + text.size(), row).ec == std::errc();
}

class MergeCellsPart final : public XmlHandler {
 public:
  void open(std::string_view name, const Attributes& attributes) override {
    if (name != "mergeCell") return;
    std::string reference(attributes["ref"]);
    std::erase(reference, '$');
    const std::size_t colon = reference.find(':');
    CellRange range;
    if (colon == std::string::npos || !parse_cell_reference(reference, range.first_row, range.first_column) ||
        !parse_cell_reference(reference.substr(colon + 1), range.last_row, range.last_column))
      return;
    if (range.first_row > range.last_row) std::swap(range.first_row, range.last_row);
    if (range.first_column > range.last_column) std::swap(range.first_column, range.last_column);
    ranges.push_back(range);
  }
  bool is_done() const override { return ranges.size() > kMergedRangesMax; }

  std::vector<CellRange> ranges;
};

}  // namespace

Result<std::vector<CellRange>> read_merged_ranges(XmlArchive& archive, const Workbook::Sheet& sheet) {
  MergeCellsPart part;
  HF_CHECK(archive.parse(sheet.part, part));
  if (part.is_done()) {
    return fail(Code::invalid, "cli.import.large", archive.path(),
                "the sheet has over 4 million merged ranges; unmerge its cells, or split it");
  }
  std::ranges::sort(part.ranges, {}, &CellRange::first_row);
  return std::move(part.ranges);
}

void MergeFiller::fill(TableRow& row, std::span<const std::string> header) {
  for (; !rest_.empty() && rest_.front().first_row <= row.number; rest_ = rest_.subspan(1)) {
    const CellRange& range = rest_.front();
    OpenRange& open = open_.emplace_back(OpenRange{.range = range, .is_in_body = !header.empty()});
    if (range.first_row < row.number || range.first_column >= row.cells.size()) continue;
    open.text = std::exchange(row.cells[range.first_column], {});
    open.typed = row.typed[range.first_column];
  }
  std::erase_if(open_, [&row](const OpenRange& open) { return open.range.last_row < row.number; });
  for (const OpenRange& open : open_) {
    const CellRange& range = open.range;
    // Overlapping ranges cost time even where they add nothing.
    added_bytes_ += 1 + std::min(range.last_column - range.first_column, std::max(row.cells.size(), header.size()));
    for (std::size_t column = range.first_column; column <= range.last_column && column < row.cells.size(); ++column) {
      row.cells[column].clear();
      row.typed[column] = {};
    }
    if (open.text.empty()) continue;
    if (header.empty()) put(row, range.first_column, open);
    if (open.is_in_body) put_in_named(row, open, header);
  }
  while (!row.cells.empty() && row.cells.back().empty()) row.cells.pop_back();
  row.typed.resize(row.cells.size());
}

void MergeFiller::put(TableRow& row, std::size_t column, const OpenRange& open) {
  added_bytes_ += open.text.size() + (column < row.cells.size() ? 0 : column + 1 - row.cells.size());
  row.cells.resize(std::max(row.cells.size(), column + 1));
  row.typed.resize(row.cells.size());
  row.cells[column] = open.text;
  row.typed[column] = open.typed;
}

void MergeFiller::put_in_named(TableRow& row, const OpenRange& open, std::span<const std::string> header) {
  std::vector<std::size_t> named;
  for (std::size_t column = open.range.first_column; column <= open.range.last_column && column < header.size();
       ++column) {
    if (!header[column].empty()) named.push_back(column);
  }
  if (named.size() > 1) {
    const OpenRange doubtful{.range = open.range, .text = "#", .typed = {TypedCell::Kind::merged, {}}};
    for (const std::size_t column : named) put(row, column, doubtful);
    return;
  }
  put(row, named.empty() ? open.range.first_column : named.front(), open);
  if (row.number > open.range.first_row) ++filled_cells_;
}

}  // namespace holdfast::importer
