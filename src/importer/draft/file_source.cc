#include "importer/draft/file_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>

#include "base/file.h"
#include "base/plain.h"
#include "disclosure/unicode.h"
#include "importer/draft/categories.h"
#include "importer/draft/file_types.h"
#include "importer/draft/nouns.h"
#include "importer/table/column_names.h"
#include "importer/table/file_kind.h"
#include "importer/table/table.h"
#include "importer/table/workbook.h"

namespace holdfast::importer::draft {
namespace {

constexpr std::size_t kSampleRowsMax = 20'000, kSampleBytesMax = 16u << 20, kColumnsMax = 2000;

/// A header's names are printed, so a row must prove to be one: a file without a header begins with a person's values.
/// Returns the name by which the import finds this row.
std::optional<std::string> name_in_header(const std::vector<std::string>& cells, const FileOptions& options) {
  for (const std::string& column : options.id_columns) {
    if (has_column(cells, column)) return column;
  }
  if (cells.size() > kColumnsMax || std::ranges::any_of(cells, looks_like_value)) return std::nullopt;
  // Under the wrong separator, a whole line is one cell.
  if (cells.size() == 1 &&
      (cells.front().find_first_of(",;\t|") != std::string::npos || split_words(cells.front()).size() > 3))
    return std::nullopt;
  std::vector<std::string> known;
  for (const std::string& cell : cells) {
    const auto identified = identified_by(cell);
    const bool is_bare_id = identified && identified->empty() && folded(cell) != "no";
    // An id in a header is stronger evidence than a word such as "mobile", which may be a value.
    if (is_bare_id || may_name_person(cell) || folded(cell) == "subject" || folded(cell).ends_with("_id")) return cell;
    if ((identified && !identified->empty()) || category_by_name(cell, FieldType::text, true)) known.push_back(cell);
  }
  const bool is_enough = known.size() >= 2 || (cells.size() == 1 && !known.empty());
  return is_enough ? std::optional(known.front()) : std::nullopt;
}

struct Header {
  std::string name;  ///< of one column
  std::size_t columns = 0;
};

/// The header among the first rows, which may begin with titles. It tries each separator, and takes the widest.
Result<Header> find_header(const std::string& path, MappingOptions mapping, const FileOptions& options) {
  const bool is_given = !mapping.sheet.empty() || !mapping.separator.empty();
  Header best;
  // The empty separator lets the reader choose, which also honours a line "sep=;".
  for (const std::string& separator :
       is_given ? std::vector{mapping.separator} : std::vector<std::string>{"", ",", ";", "tab", "|"}) {
    mapping.separator = separator;
    const auto table = open_table(path, mapping, {});
    if (!table && (is_given || separator.empty())) return std::unexpected(table.error());
    if (!table) continue;
    HF_CHECK((*table)->preview([&](TableRow& row) {
      const auto filled = static_cast<std::size_t>(
          std::ranges::count_if(row.cells, [](const std::string& cell) { return !cell.empty(); }));
      const auto name = filled > best.columns ? name_in_header(row.cells, options) : std::nullopt;
      if (name) best = {*name, filled};
      return row.number < kHeaderRowsMax && !(name && filled > 1);
    }));
  }
  if (best.columns > 0) return best;
  return fail(Code::invalid, "cli.draft.header", path,
              "found no row that names the columns. Add one; if there is one, name its id column with --people "
              "FILE=COLUMN or --owner FILE.COLUMN");
}

std::vector<SourceColumn> columns_of(const std::vector<std::string>& header) {
  std::vector<SourceColumn> out;
  for (const std::string& name : header) {
    SourceColumn& column = out.emplace_back(SourceColumn{.name = std::string(disclosure::trimmed(name))});
    if (column.name.empty()) {
      column.name = fmt::format("column {}", out.size());
      column.unusable = "it has no name";
    } else if (to_plain(column.name, "\n") != column.name) {
      column.name = to_plain(column.name);
      column.unusable = "its name has control characters; rename it";
    } else if (columns_named(header, column.name).size() > 1) {
      column.unusable = "two columns have this name; rename one";
    }
  }
  return out;
}

/// The import takes NULL in a text field for a name, unless it is told otherwise. A dump shows its word for no value
/// in a column of ids, numbers or dates.
void add_null_option(SourceTable& table, const std::vector<TableRow>& rows) {
  std::set<std::string_view> words;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (is_text(column.type) && !identified_by(column.name) && !may_name_person(column.name)) continue;
    for (const TableRow& row : rows) {
      if (const std::string_view cell = disclosure::trimmed(row.cells[at]); !cell.empty() && written::is_nothing(cell))
        words.insert(cell);
    }
  }
  if (!words.empty())
    table.import_options.insert(table.import_options.end(), {"--null", fmt::format("{}", fmt::join(words, ","))});
}

Result<void> read_table(SourceTable& out, MappingOptions mapping, const FileOptions& options) {
  HF_TRY(const Header found, find_header(out.path, mapping, options));
  mapping.subject = found.name;
  HF_TRY(const std::unique_ptr<Table> table, open_table(out.path, mapping, {}));
  std::vector<std::string> header;
  std::vector<TableRow> rows;
  std::size_t bytes = 0;
  out.sample_is_whole = true;
  HF_CHECK(table->read([&](TableRow& row) {
    if (row.number <= table->rows_above()) return true;
    if (header.empty()) {
      header = std::move(row.cells);
      return options.samples;
    }
    // The import skips or rejects these: empty rows, lines below the header, repeated headers, and totals.
    const auto is_blank = [](const std::string& cell) {
      return disclosure::trimmed(cell).find_first_not_of("-=:") == std::string_view::npos;
    };
    if (row.cells.size() < header.size() || std::ranges::all_of(row.cells, is_blank) || row.cells == header ||
        written::is_total(disclosure::trimmed(row.cells.front())))
      return true;
    for (const std::string& cell : row.cells) bytes += cell.size() + sizeof(std::string);
    out.sample_is_whole = rows.size() < kSampleRowsMax && bytes < kSampleBytesMax;
    if (out.sample_is_whole) rows.push_back(row);
    return out.sample_is_whole;
  }));
  // The reader may settle on another row than find_header did.
  if (!name_in_header(header, options) || header.size() > kColumnsMax) {
    return fail(Code::invalid, "cli.draft.header", out.path,
                "the header is ambiguous or has over 2,000 columns; remove the rows above it, or give --separator");
  }
  while (disclosure::trimmed(header.back()).empty()) header.pop_back();
  out.columns = columns_of(header);
  infer_types(out, rows, table->has_commas_between());
  add_null_option(out, rows);
  return {};
}

/// The name without its folder, ".gz" and its extension.
std::string stem_of(const std::string& path) {
  std::filesystem::path name = std::filesystem::path(path).filename();
  if (folded(name.extension().string()) == ".gz") name = name.stem();
  return name.stem().string();
}

Result<void> add_workbook(Source& source, const SourceTable& file, InputFile input, const FileOptions& options) {
  HF_TRY(XmlArchive archive, XmlArchive::open(std::move(input)));
  HF_TRY(const Workbook workbook, Workbook::load(archive));
  const bool is_single = workbook.sheets.size() == 1;
  for (std::size_t at = 0; at < workbook.sheets.size(); ++at) {
    const Workbook::Sheet& sheet = workbook.sheets[at];
    MappingOptions mapping;
    mapping.sheet = sheet.name;
    SourceTable table = file;
    if (!is_single) {
      table.name = to_plain(sheet.name);
      table.label += ":" + table.name;
      table.import_options = {
          "--sheet", table.name == sheet.name && !sheet.name.starts_with('-') ? sheet.name : std::to_string(at + 1)};
    }
    if (sheet.is_hidden) {
      table.unusable = "the sheet is hidden";
    } else if (const auto read = read_table(table, mapping, options); !read) {
      if (is_single || read.error().slug != "cli.draft.header") return read;
      table.unusable = "no row of the sheet names its columns";
    }
    source.tables.push_back(std::move(table));
  }
  return {};
}

Result<void> add_file(Source& source, const std::string& path, bool is_only, const FileOptions& options) {
  if (!is_named_as_table(path) || !require_no_pipe(path) || !is_plain_line(path)) {
    return fail(Code::invalid, "cli.draft.source", to_plain(path),
                "expected a CSV or .xlsx file that is saved under a printable name, or one postgres:// URL");
  }
  SourceTable table{.name = stem_of(path), .label = std::filesystem::path(path).filename().string(), .path = path};
  if (std::ranges::count(source.tables, path, &SourceTable::path) > 0) return {};
  if (std::ranges::count(source.tables, table.label, &SourceTable::label) > 0) table.label = path;
  HF_TRY(InputFile input, InputFile::open(path));
  if (may_be_xlsx(input.head())) return add_workbook(source, table, std::move(input), options);
  MappingOptions mapping;
  mapping.separator = options.separator;
  if (!options.separator.empty()) table.import_options = {"--separator", options.separator};
  Result<void> read = read_table(table, mapping, options);
  if (!read && read.error().slug == "cli.import.encoding" && !options.encoding.empty()) {
    mapping.encoding = options.encoding;
    table.import_options.insert(table.import_options.end(), {"--encoding", options.encoding});
    read = read_table(table, mapping, options);
  }
  if (!read && (is_only || read.error().slug != "cli.draft.header")) return read;
  if (!read) table.unusable = "no header row was recognised. If it has personal data, use --people or --owner";
  source.tables.push_back(std::move(table));
  return {};
}

}  // namespace

Result<Source> read_files(const std::vector<std::string>& paths, const FileOptions& options) {
  Source source;
  for (const std::string& path : paths) HF_CHECK(add_file(source, path, paths.size() == 1, options));
  if (!paths.empty()) source.name = stem_of(paths.front());
  return source;
}

}  // namespace holdfast::importer::draft
