#include "importer/table/sheet_table.h"

#include <fmt/format.h>

#include <algorithm>

#include "importer/table/column_names.h"
#include "importer/table/formula_guards.h"
#include "importer/table/merged_cells.h"
#include "importer/table/worksheet.h"

namespace holdfast::importer {
namespace {

/// What the first rows of a sheet show.
struct SheetTop {
  std::size_t sheet = 0;
  std::uint64_t header_row = 0;  ///< the first row with the subject's column, or else with a value; 0: it is empty
  std::size_t subject_column = 0;
  bool has_subject = false;
};

class SheetTable final : public Table {
 public:
  SheetTable(XmlArchive archive, Workbook workbook) : archive_(std::move(archive)), workbook_(std::move(workbook)) {}

  Result<void> choose_sheet(const MappingOptions& options, std::string_view collection) {
    if (!options.sheet.empty()) return choose_named_sheet(options);
    std::vector<SheetTop> filled, fitting;
    for (std::size_t i = 0; i < workbook_.sheets.size(); ++i) {
      if (workbook_.sheets[i].is_hidden) continue;
      HF_TRY(const SheetTop top, read_top(i, options.subject));
      if (top.header_row > 0) filled.push_back(top);
      if (top.has_subject) fitting.push_back(top);
    }
    const std::vector<SheetTop>& choices = fitting.empty() ? filled : fitting;
    const auto named = std::ranges::find_if(
        choices, [&](const SheetTop& top) { return folded(workbook_.sheets[top.sheet].name) == folded(collection); });
    if (choices.empty() || (choices.size() > 1 && named == choices.end())) {
      return fail(Code::invalid, "cli.import.sheet", archive_.path(),
                  fmt::format("{}; choose one with --sheet NAME: {}",
                              filled.empty()    ? "no visible sheet has a value"
                              : fitting.empty() ? "the workbook has several sheets, and none has the subject's column, "
                                                  "which --subject names"
                                                : "several sheets have the subject's column",
                              sheet_names()));
    }
    top_ = named == choices.end() ? choices.front() : *named;
    skips_sheets_ = filled.size() > 1;
    return {};
  }

  /// Call it once the sheet is chosen. If the subject's name is merged over several rows, the header has that many,
  /// and each column takes its lowest name. A higher name is that of a group of columns.
  Result<void> read_header_rows() {
    HF_TRY(merged_, read_merged_ranges(archive_, workbook_.sheets[top_.sheet]));
    header_end_ = top_.header_row;
    for (const CellRange& range : merged_) {
      if (top_.has_subject && range.first_row == top_.header_row && range.first_column == top_.subject_column)
        header_end_ = range.last_row;
    }
    MergeFiller filler(merged_);
    HF_CHECK(read_filled(filler, false, [this](TableRow& row) {
      if (row.number < top_.header_row || row.number > header_end_) return row.number < top_.header_row;
      header_.resize(std::max(header_.size(), row.cells.size()));
      for (std::size_t i = 0; i < row.cells.size(); ++i) {
        if (!row.cells[i].empty()) header_[i] = std::move(row.cells[i]);
      }
      return row.number < header_end_;
    }));
    for (const CellRange& range : merged_) {
      const bool is_name = range.first_row <= header_end_ && range.last_row >= top_.header_row;
      if (is_name && range.last_column > range.first_column && wide_names_.size() < header_.size())
        wide_names_.push_back(range);
    }
    return {};
  }

  Result<void> preview(const OnRow& take) override { return read(take); }
  Result<void> read(const OnRow& take) override {
    row_beyond_header_ = row_under_wide_name_ = 0;
    MergeFiller filler(merged_);
    HF_CHECK(read_filled(filler, true, [&](TableRow& row) {
      if (row.number == top_.header_row) {
        row.cells = header_;
        row.typed.assign(header_.size(), {});
      } else if (row.number > header_end_) {
        fit_to_header(row);
      } else if (row.number > top_.header_row) {
        return true;
      }
      return take(row);
    }));
    filled_cells_ = filler.filled_cells();
    return {};
  }
  bool previews_all() const override { return true; }
  std::uint64_t rows_above() const override { return top_.header_row == 0 ? 0 : top_.header_row - 1; }
  bool has_commas_between() const override { return false; }
  std::uint64_t read_bytes() const override { return archive_.read_bytes(); }

  TableRemarks remarks() const override {
    TableRemarks out;
    if (skips_sheets_) {
      out.notes.push_back(fmt::format("only the sheet '{}' was read; --sheet NAME selects another: {}",
                                      workbook_.sheets[top_.sheet].name, sheet_names()));
    }
    if (counts_.tidied_numbers > 0) {
      out.notes.push_back(fmt::format("numbers such as 0.30000000000000004 were read as the spreadsheet shows them: {}",
                                      counts_.tidied_numbers));
    }
    if (counts_.text_formulas > 0) out.notes.push_back(note_on_text_formulas(counts_.text_formulas));
    if (filled_cells_ > 0) {
      out.notes.push_back(
          fmt::format("the values of merged cells were copied to each of their rows; cells filled: {}", filled_cells_));
    }
    if (row_under_wide_name_ > 0) {
      out.warnings.push_back(
          fmt::format("merged cells in the header name only their first column, so the values in their other columns "
                      "were left out, first in row {}; unmerge them, and name each column",
                      row_under_wide_name_));
    }
    if (counts_.hidden_rows > 0) {
      out.warnings.push_back(fmt::format(
          "rows that are hidden or filtered out in the sheet were read like the others: {}", counts_.hidden_rows));
    }
    if (row_beyond_header_ > 0) {
      out.warnings.push_back(fmt::format("values to the right of the last named column were left out, first in row {}",
                                         row_beyond_header_));
    }
    return out;
  }

 private:
  Result<void> read_filled(MergeFiller& filler, bool knows_header, const OnRow& take) {
    Result<void> fits;
    const auto fill = [&](TableRow& row) {
      const bool is_body = knows_header && row.number > header_end_;
      filler.fill(row, std::span(header_).first(is_body ? header_.size() : 0));
      fits = check_expansion(archive_.size(), filler.added_bytes(), archive_.path());
      return fits && take(row);
    };
    HF_TRY(counts_, read_sheet(archive_, workbook_, workbook_.sheets[top_.sheet], fill));
    return fits;
  }

  void fit_to_header(TableRow& row) {
    for (const CellRange& name : wide_names_) {
      for (std::size_t i = name.first_column + 1; i <= name.last_column && i < row.cells.size(); ++i) {
        const bool is_lost = !row.cells[i].empty() && (i >= header_.size() || header_[i].empty());
        if (is_lost && row_under_wide_name_ == 0) row_under_wide_name_ = row.number;
      }
    }
    if (row.cells.size() > header_.size() && row_beyond_header_ == 0) row_beyond_header_ = row.number;
    row.cells.resize(header_.size());
    row.typed.resize(header_.size());
  }

  Result<void> choose_named_sheet(const MappingOptions& options) {
    const auto& sheets = workbook_.sheets;
    std::size_t chosen = sheets.size();
    for (std::size_t i = 0; i < sheets.size(); ++i) {
      const bool has_name = folded(sheets[i].name) == folded(options.sheet);
      if (has_name || (chosen == sheets.size() && std::to_string(i + 1) == options.sheet)) chosen = i;
    }
    if (chosen == sheets.size()) {
      return fail(Code::invalid, "cli.import.sheet", options.sheet,
                  fmt::format("the workbook has no such sheet; it has {}", sheet_names()));
    }
    HF_TRY(top_, read_top(chosen, options.subject));
    return {};
  }

  Result<SheetTop> read_top(std::size_t sheet, const std::string& subject) {
    SheetTop top{.sheet = sheet};
    std::size_t rows = 0;
    HF_CHECK(read_sheet(archive_, workbook_, workbook_.sheets[sheet], [&](TableRow& row) {
      top.has_subject = has_column(row.cells, subject);
      if (top.has_subject || top.header_row == 0) top.header_row = row.number;
      if (top.has_subject) top.subject_column = columns_named(row.cells, subject).front();
      return !top.has_subject && ++rows < kHeaderRowsMax;
    }));
    return top;
  }

  std::string sheet_names() const {
    std::vector<std::string> names;
    for (const Workbook::Sheet& sheet : workbook_.sheets)
      names.push_back(sheet.name + (sheet.is_hidden ? " (hidden)" : ""));
    return list_names(names);
  }

  XmlArchive archive_;
  const Workbook workbook_;
  SheetTop top_;
  SheetCounts counts_;
  std::vector<CellRange> merged_;
  std::vector<CellRange> wide_names_;  ///< those of the header that span columns
  std::vector<std::string> header_;
  std::uint64_t header_end_ = 0;  ///< its last row
  std::uint64_t row_beyond_header_ = 0, row_under_wide_name_ = 0, filled_cells_ = 0;
  bool skips_sheets_ = false;
};

}  // namespace

Result<std::unique_ptr<Table>> open_sheet_table(InputFile file, const MappingOptions& options,
                                                std::string_view collection) {
  HF_TRY(XmlArchive archive, XmlArchive::open(std::move(file)));
  HF_TRY(Workbook workbook, Workbook::load(archive));
  auto table = std::make_unique<SheetTable>(std::move(archive), std::move(workbook));
  HF_CHECK(table->choose_sheet(options, collection));
  HF_CHECK(table->read_header_rows());
  return std::unique_ptr<Table>(std::move(table));
}

}  // namespace holdfast::importer
