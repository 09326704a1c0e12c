#include "importer/table/worksheet.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>

#include "disclosure/unicode.h"
#include "importer/table/formula_guards.h"

namespace holdfast::importer {
namespace {

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t out = 0;
  const auto [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), out);
  return wrong == std::errc() && end == text.data() + text.size() ? std::optional(out) : std::nullopt;
}

/// The column of a reference such as "AB12", from 1; 0 if it has none.
std::size_t column_of_reference(std::string_view reference) {
  std::size_t out = 0;
  for (const char c : reference.substr(0, 4)) {
    if (c < 'A' || c > 'Z') break;
    out = 26 * out + static_cast<std::size_t>(c - 'A' + 1);
  }
  return out;
}

/// The rows and cells of sheetData (ECMA-376 Part 1, sections 18.3.1.73 and 18.3.1.4). Empty ones may be missing, and
/// so may the references of the others.
class SheetPart final : public XmlHandler {
 public:
  SheetPart(const XmlArchive& archive, const Workbook& workbook, const Table::OnRow& take)
      : archive_(archive), workbook_(workbook), take_(take) {}

  void open(std::string_view name, const Attributes& attributes) override {
    if (name == "sheetData") in_data_ = true;
    if (!in_data_) return;
    item_.open(name);
    in_value_ = name == "v";
    if (in_value_) has_value_ = true;
    if (name == "f") has_formula_ = true;
    if (name == "c") open_cell(attributes);
    if (name != "row") return;
    row_.number = whole_number(attributes["r"]).value_or(row_.number + 1);
    row_.cells.clear();
    row_.typed.clear();
    is_hidden_ = attributes.is_true("hidden");
    column_ = row_bytes_ = 0;
  }

  void text(std::string_view piece) override {
    item_.text(piece);
    if (in_value_) value_ += piece;
    if (value_.size() > kFileRowBytesMax) refuse_large_row();
  }

  void close(std::string_view name) override {
    if (name == "sheetData") in_data_ = false;
    if (!in_data_) return;
    item_.close(name);
    in_value_ = false;
    if (name == "c") close_cell();
    if (name != "row" || row_.cells.empty()) return;
    if (is_hidden_) ++counts_.hidden_rows;
    // Shared strings and skipped columns expand a sheet beyond its XML.
    expanded_bytes_ += row_bytes_ + row_.cells.size();
    if (auto fits = check_expansion(archive_.size(), expanded_bytes_, archive_.path()); !fits) failed_ = fits.error();
    stopped_ = failed_ || !take_(row_);
  }

  bool is_done() const override { return stopped_ || failed_; }
  Result<SheetCounts> result() const {
    return failed_ ? Result<SheetCounts>(std::unexpected<Error>(*failed_)) : counts_;
  }

 private:
  void open_cell(const Attributes& attributes) {
    const std::size_t given = column_of_reference(attributes["r"]);
    column_ = given == 0 ? column_ + 1 : given;
    type_ = attributes["t"];
    style_ = whole_number(attributes["s"]).value_or(0);
    value_.clear();
    has_formula_ = has_value_ = false;
  }

  void close_cell() {
    NumberCell cell = read_cell();
    if (cell.shown.empty() || failed_) return;
    row_bytes_ += cell.shown.size();
    if (row_bytes_ > kFileRowBytesMax || column_ > kFileRowCellsMax) return refuse_large_row();
    if (column_ == 0) return refuse_damaged_cell();
    if (cell.is_tidied) ++counts_.tidied_numbers;
    if (unwrap_text_formula(cell.shown)) ++counts_.text_formulas;
    row_.cells.resize(std::max(row_.cells.size(), column_));
    row_.typed.resize(row_.cells.size());
    row_.cells[column_ - 1] = std::move(cell.shown);
    row_.typed[column_ - 1] = std::move(cell.typed);
  }

  /// The types are those of section 18.18.11.
  NumberCell read_cell() {
    std::string inline_text = item_.take();
    if (type_ == "inlineStr" && !has_value_) return {std::move(inline_text), {}};
    if (has_value_ && (type_ == "str" || type_ == "inlineStr")) return {unescape_xstring(value_), {}};
    const std::string_view value = disclosure::trimmed(value_);
    // Libraries that cannot compute store nothing or 0, and ask the spreadsheet to recalculate.
    if (has_formula_ && (value.empty() || (value == "0" && workbook_.recalculates_on_load))) {
      return {"#", {TypedCell::Kind::uncomputed, {}}};
    }
    if (value.empty()) return {};
    if (type_ == "s") return {shared_string(value), {}};
    if (type_ == "b") return {value == "1" || value == "true" ? "TRUE" : "FALSE", {}};
    if (type_ == "e") return {std::string(value), {TypedCell::Kind::error, {}}};
    if (type_ == "d") return {std::string(value), {}};  // ISO 8601, which is read as a text is
    static const CellFormat kGeneral;
    const CellFormat& format = style_ < workbook_.formats.size() ? workbook_.formats[style_] : kGeneral;
    return format.read(value, workbook_.counts_from_1904).value_or(NumberCell{"#NUM!", {TypedCell::Kind::error, {}}});
  }

  std::string shared_string(std::string_view reference) {
    const std::vector<std::uint32_t>& ends = workbook_.string_ends;
    const auto index = whole_number(reference);
    if (!index || *index >= ends.size()) {
      refuse_damaged_cell();
      return {};
    }
    const std::uint32_t begin = *index == 0 ? 0 : ends[*index - 1];
    return workbook_.strings.substr(begin, ends[*index] - begin);
  }

  void refuse_damaged_cell() {
    failed_ = archive_.damaged(fmt::format("a cell of row {} cannot be read", row_.number));
  }
  void refuse_large_row() {
    failed_ = Error{Code::invalid, "cli.import.large", fmt::format("{}:row {}", archive_.path(), row_.number),
                    "this row has more than 8 MiB or 65,536 cells; shorten it, or delete it"};
  }

  const XmlArchive& archive_;
  const Workbook& workbook_;
  const Table::OnRow& take_;
  TableRow row_;
  StringItem item_;
  std::string type_, value_;
  std::size_t column_ = 0, style_ = 0, row_bytes_ = 0;
  std::uint64_t expanded_bytes_ = 0;
  bool in_data_ = false, in_value_ = false, has_value_ = false, has_formula_ = false, is_hidden_ = false;
  bool stopped_ = false;
  SheetCounts counts_;
  std::optional<Error> failed_;
};

}  // namespace

Result<SheetCounts> read_sheet(XmlArchive& archive, const Workbook& workbook, const Workbook::Sheet& sheet,
                               const Table::OnRow& take) {
  SheetPart part(archive, workbook, take);
  HF_CHECK(archive.parse(sheet.part, part));
  return part.result();
}

}  // namespace holdfast::importer
