#include "importer/table/dialect.h"

#include <fmt/format.h>

#include <algorithm>

#include "importer/table/column_names.h"
#include "importer/table/csv_parser.h"

namespace holdfast::importer {
namespace {

constexpr std::string_view kSeparators = ",;\t|:";

using Rows = std::vector<std::vector<std::string>>;

Rows first_rows(std::string_view text, char separator) {
  Rows rows;
  CsvParser parser(separator, false, [&rows](std::vector<std::string>& cells) {
    if (rows.size() < kHeaderRowsMax) rows.push_back(std::move(cells));
  });
  // A quote that is not closed may be so further down; whoever reads the table tells of what is wrong.
  while (!text.empty()) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size()) + 1);
    if (!parser.feed(line) || rows.size() == kHeaderRowsMax) return rows;
    text.remove_prefix(line.size());
  }
  (void)parser.finish();
  return rows;
}

/// "sep=;" is Excel's own, and its first line.
std::string_view separator_line(std::string_view text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  const bool is_one = line.size() == 5 && (line.starts_with("sep=") || line.starts_with("SEP="));
  return is_one ? line : std::string_view();
}

std::string named(char separator) { return separator == '\t' ? std::string("tab") : fmt::format("'{}'", separator); }

/// What stands between the columns of a table that was read as one: a character that every row has as often as the
/// header. Nothing if there is none.
std::optional<char> find_other_separator(const Rows& rows, const std::string& header) {
  constexpr std::string_view kOthers = ",;\t|~^#!&* \x01\x1e\x1f";
  for (const char other : kOthers) {
    const auto count = std::ranges::count(header, other);
    if (count < (other == ' ' ? 2 : 1)) continue;  // names of columns and of people have a space too
    const bool in_each = rows.size() > 1 && std::ranges::all_of(rows, [&](const std::vector<std::string>& row) {
                           return row.size() == 1 && std::ranges::count(row.front(), other) == count;
                         });
    if (in_each) return other;
  }
  return std::nullopt;
}

/// A whole line must not become an id.
Result<void> check_header(const std::vector<std::string>& header, char separator, const Rows& rows, bool given) {
  if (header.size() != 1) return {};
  std::optional<char> other = find_other_separator(rows, header.front());
  const std::size_t usual = header.front().find_first_of(kSeparators);
  if (!other && !given && usual != std::string::npos) other = header.front()[usual];
  if (!other) return {};
  return fail(
      Code::invalid, "cli.import.separator", "",
      fmt::format("the header is a single column that contains {}, so whole lines would become ids; specify the column "
                  "separator with --separator, and the id column with --subject",
                  named(*other == separator ? ',' : *other)));
}

}  // namespace

Result<char> parse_separator(std::string_view text) {
  if (text == "tab" || text == "\\t") return '\t';
  if (text.size() == 1 && text != "\"" && text != "\n" && text != "\r") return text.front();
  return fail(Code::invalid, "cli.import.separator", std::string(text),
              "expected one character, such as ; or |, or tab");
}

Result<Dialect> find_dialect(std::string_view begin, const MappingOptions& options) {
  Dialect dialect;
  std::string separators(kSeparators);
  if (const std::string_view line = separator_line(begin); !line.empty()) {
    separators = line.back();
    dialect.begin = line.size() + (begin.substr(line.size()).starts_with("\r\n") ? 2 : 1);
    dialect.begin = std::min(dialect.begin, begin.size());
    begin.remove_prefix(dialect.begin);
  }
  if (!options.separator.empty()) {
    HF_TRY(const char given, parse_separator(options.separator));
    separators = given;
  }
  std::size_t most = 0;
  std::optional<std::vector<std::string>> header;
  for (const char separator : separators) {
    const Rows rows = first_rows(begin, separator);
    const auto found = std::ranges::find_if(rows, [&](const auto& row) { return has_column(row, options.subject); });
    const auto at = static_cast<std::uint64_t>(found - rows.begin());
    if (found != rows.end() &&
        (!header || at < dialect.rows_above || (at == dialect.rows_above && found->size() > header->size()))) {
      header = *found;
      dialect.separator = separator;
      dialect.rows_above = at;
    }
    // Without the subject's column: what gives the most columns, so that they are told one by one.
    if (!header && !rows.empty() && rows.front().size() > most) {
      most = rows.front().size();
      dialect.separator = separator;
    }
  }
  if (header) dialect.columns = header->size();
  if (begin.find('\n') == std::string_view::npos && begin.find('\r') != std::string_view::npos) dialect.line_end = '\r';
  // The line of a table in Markdown ends with a separator.
  const auto spaced = [](const std::string& name) { return name.empty() || name.starts_with(' '); };
  dialect.padded =
      header && header->size() > 1 && !(*header)[1].empty() && std::all_of(header->begin() + 1, header->end(), spaced);
  if (header && header->size() == 1) {
    Rows rows = first_rows(begin, dialect.separator);
    rows.erase(rows.begin(),
               rows.begin() + static_cast<std::ptrdiff_t>(std::min<std::size_t>(dialect.rows_above, rows.size())));
    HF_CHECK(check_header(*header, dialect.separator, rows, !options.separator.empty()));
  }
  return dialect;
}

}  // namespace holdfast::importer
