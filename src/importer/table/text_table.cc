#include "importer/table/text_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "disclosure/unicode.h"
#include "importer/table/copy_text.h"
#include "importer/table/csv_parser.h"
#include "importer/table/dialect.h"
#include "importer/table/previewed_text.h"
#include "importer/table/quoting.h"

namespace holdfast::importer {
namespace {

/// No row of a table begins like this, since a quote stands only around a whole cell.
bool is_json(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r\n[");
  if (begin == std::string_view::npos || text[begin] != '{') return false;
  const std::size_t member = text.find_first_not_of(" \t\r\n", begin + 1);
  return member != std::string_view::npos && text[member] == '"';
}

/// Many web applications export such a page under the name .xls.
bool is_markup(std::string_view text) {
  text = disclosure::trimmed(text);
  if (!text.starts_with('<')) return false;
  const std::string tag = disclosure::fold_case(text.substr(0, text.find_first_of(" >\r\n")));
  return tag == "<?xml" || tag == "<!doctype" || tag == "<html" || tag == "<table";
}

Error ambiguous_quotes(std::string where) {
  return {Code::invalid, "cli.import.quotes", std::move(where),
          "a quote in this file may enclose a cell or be part of the text, and the wrong choice changes values or "
          "joins rows; give --quotes literal if a database wrote the file as text, or --quotes csv if a spreadsheet "
          "or a CSV writer did"};
}

/// True if every line of the cell in this column would be a complete row without the quotes.
bool has_complete_rows(std::string_view cell, std::size_t column, const Dialect& dialect) {
  auto separators = static_cast<std::ptrdiff_t>(column);
  for (std::size_t end = 0; (end = cell.find('\n')) != std::string_view::npos; cell.remove_prefix(end + 1)) {
    separators += std::ranges::count(cell.substr(0, end), dialect.separator);
    if (static_cast<std::size_t>(std::exchange(separators, 0)) + 1 != dialect.columns) return false;
  }
  return static_cast<std::size_t>(std::ranges::count(cell, dialect.separator)) == column;
}

class TextTable final : public Table {
 public:
  TextTable(std::string path, PreviewedText text, const Dialect& dialect)
      : path_(std::move(path)), text_(std::move(text)), dialect_(dialect) {}

  /// Decides what quotes and backslashes mean. `given` is the value of --quotes.
  Result<void> find_quoting(const std::string& given) {
    const bool may_be_unquoted = (dialect_.separator == '\t' || dialect_.separator == '|') && dialect_.columns > 1;
    literal_ = given == "literal";
    warns_of_rows_ = given.empty() && !may_be_unquoted && dialect_.columns > 1;
    if (!literal_ && (!given.empty() || !may_be_unquoted)) return {};
    CopyTextLook copy(dialect_.separator);
    QuotingLook quotes(dialect_);
    text_.preview([&](std::string_view piece) {
      copy.look(piece);
      quotes.look(piece);
      return true;
    });
    if (text_.previews_all()) {
      copy.look("\n");
      quotes.finish();
    }
    const Quoting quoting = literal_ ? Quoting::literal : quotes.decide(copy.is_one());
    if (quoting == Quoting::ambiguous) return std::unexpected(ambiguous_quotes(path_));
    literal_ = quoting == Quoting::literal;
    backslashes_ = literal_ && copy.is_one();
    stops_at_rows_ = !literal_ && !quotes.has_quoted_header();
    if (!backslashes_ && (literal_ || !quotes.has_quotes())) remarks_.escapes = copy.escapes();
    if (given.empty() && literal_ && quotes.has_quotes()) {
      remarks_.notes.emplace_back("quotes were read as ordinary characters, as databases write them");
    } else if (!literal_ && quotes.has_unexplained_quotes()) {
      remarks_.notes.emplace_back("quotes around cells were removed; --quotes literal keeps them");
    }
    return {};
  }

  Result<void> preview(const OnRow& take) override {
    static_cast<void>(scan(take, true).has_value());  // read() reports the error after the rows before it
    return {};
  }
  Result<void> read(const OnRow& take) override { return scan(take, false); }
  bool previews_all() const override { return text_.previews_all(); }
  std::uint64_t rows_above() const override { return dialect_.rows_above; }
  bool has_commas_between() const override { return dialect_.separator == ','; }
  std::uint64_t read_bytes() const override { return text_.read_bytes(); }

  TableRemarks remarks() const override {
    TableRemarks out = remarks_;
    if (formulas_ > 0) out.notes.push_back(note_on_text_formulas(formulas_));
    if (row_with_rows_ > 0) {
      out.warnings.push_back(
          fmt::format("row {}: each line of a quoted cell looks like a row of its own; if quotes are ordinary "
                      "characters in this file, import it again with --quotes literal",
                      row_with_rows_));
    }
    return out;
  }

 private:
  Result<void> scan(const OnRow& take, bool is_preview) {
    row_.number = 0;
    stopped_ = false;
    failed_.reset();
    const auto on_row = [&](std::vector<std::string>& cells) {
      if (stopped_) return;
      ++row_.number;
      if (dialect_.columns > 1 && cells.size() == 1 && cells.front() == kCopyEndMarker) return;
      check_quoted_lines(cells);
      row_.cells.swap(cells);
      stopped_ = failed_ || !take(row_);
    };
    if (literal_) {
      UnquotedParser parser(dialect_, backslashes_, on_row);
      return scan_with(parser, is_preview);
    }
    CsvParser parser(dialect_.separator, dialect_.padded, on_row);
    return scan_with(parser, is_preview);
  }

  template <class Parser>
  Result<void> scan_with(Parser& parser, bool is_preview) {
    bool good = true;
    const auto feed = [&](std::string_view piece) {
      good = parser.feed(piece);
      return good && !stopped_;
    };
    if (is_preview) {
      text_.preview(feed);
    } else {
      HF_CHECK(text_.read(feed));
    }
    if (good && !stopped_ && (!is_preview || text_.previews_all())) good = parser.finish();
    formulas_ = parser.formulas();
    if (failed_) return std::unexpected<Error>(*failed_);
    if (good || stopped_) return {};
    return std::unexpected(malformed(parser.is_too_large()));
  }

  /// The preview of a pipe may have ended before the first quote.
  void check_quoted_lines(const std::vector<std::string>& cells) {
    if (!stops_at_rows_ && !warns_of_rows_) return;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (cells[i].find('\n') == std::string::npos) continue;
      const bool may_hold_rows = cells[i].find(dialect_.separator) != std::string::npos;
      if (stops_at_rows_ && may_hold_rows) failed_ = ambiguous_quotes(place(row_.number));
      if (warns_of_rows_ && row_with_rows_ == 0 && has_complete_rows(cells[i], i, dialect_)) {
        row_with_rows_ = row_.number;
      }
    }
  }

  std::string place(std::uint64_t row) const { return fmt::format("{}:row {}", path_, row); }

  Error malformed(bool too_large) const {
    std::string where = place(row_.number + 1);
    if (too_large) {
      return {Code::invalid, "cli.import.large", std::move(where),
              "this row has more than 8 MiB or 65,536 cells; only the rows before it were sent. Look for a quote that "
              "is not closed, or for missing line ends"};
    }
    if (literal_) {
      return {Code::invalid, "cli.import.csv", std::move(where),
              "this row has a backslash escape that databases do not write; only the rows before it were sent. Export "
              "the table as CSV (in PostgreSQL, with format csv)"};
    }
    return {Code::invalid, "cli.import.csv", std::move(where),
            "this is not valid CSV (RFC 4180): a quote is not closed, or a quote within a cell is not doubled as \"\"; "
            "only the rows before it were sent. If quotes are ordinary characters in this file, give --quotes literal"};
  }

  const std::string path_;
  PreviewedText text_;
  const Dialect dialect_;
  bool literal_ = false, backslashes_ = false;
  bool stops_at_rows_ = false, warns_of_rows_ = false;  ///< what a quoted cell that may hold rows causes
  TableRemarks remarks_;
  TableRow row_;
  bool stopped_ = false;
  std::optional<Error> failed_;
  std::uint64_t formulas_ = 0, row_with_rows_ = 0;
};

}  // namespace

Result<std::unique_ptr<Table>> open_text_table(InputFile file, const MappingOptions& options) {
  const std::string path = file.path();
  HF_TRY(PreviewedText text, PreviewedText::open(std::move(file), options.encoding));
  if (is_json(text.head())) {
    return fail(Code::invalid, "cli.import.csv", path,
                "the file begins with a JSON object, so it is not a table; import NDJSON with --format ndjson");
  }
  if (is_markup(text.head())) {
    return fail(Code::invalid, "cli.import.csv", path,
                "this is HTML or XML, regardless of its file name; open it in a spreadsheet, and save it as .xlsx or CSV");
  }
  if (!options.sheet.empty()) {
    return fail(Code::invalid, "cli.import.sheet", path, "this is a text file, which has no sheets; omit --sheet");
  }
  constexpr std::size_t kFirstRowsBytes = 256u << 10;
  HF_TRY(const Dialect dialect, find_dialect(text.head().substr(0, kFirstRowsBytes), options));
  text.skip(dialect.begin);
  auto table = std::make_unique<TextTable>(path, std::move(text), dialect);
  HF_CHECK(table->find_quoting(options.quotes));
  return std::unique_ptr<Table>(std::move(table));
}

}  // namespace holdfast::importer
