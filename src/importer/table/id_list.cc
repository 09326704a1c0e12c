#include "importer/table/id_list.h"

#include <algorithm>

#include "base/json.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"
#include "importer/table/text_file.h"

namespace holdfast::importer {
namespace {

constexpr std::string_view kCellSeparators = ",;\t";

/// Braces without quotes in them are a GUID as Windows writes it. A mail program writes `"Ann Lee" <ann@x.org>`.
bool is_json_line(std::string_view line) {
  if (line.ends_with('>')) return false;
  return line.starts_with('"') || (line.starts_with('{') && line.find('"') != std::string_view::npos);
}

/// Some exports also put a tab before a number, so that a spreadsheet keeps it as text.
std::string_view without_empty_cells(std::string_view line) {
  line.remove_prefix(std::min(line.find_first_not_of('\t'), line.size()));
  const std::size_t end = line.find_last_not_of(",;\t ") + 1;
  return line.substr(0, line.find_first_of(kCellSeparators, end));
}

Result<void> take_id_line(std::string_view line, std::uint64_t number, const std::string& path, bool ids_alone,
                          const std::function<Result<void>(IdLine)>& take) {
  if (ids_alone) line = without_empty_cells(line);
  if (line.empty() || (ids_alone && disclosure::is_blank(line))) return {};
  if (is_json_line(line)) return take({number, std::string(line)});
  // A table's rows would be taken for the ids of people who are not there, and everybody in it would be skipped.
  if (ids_alone && line.find_first_of(kCellSeparators) != std::string_view::npos) {
    return fail(Code::invalid, "cli.list.table", path + ":" + std::to_string(number),
                "this line contains more than an id; use a file with one id per line (from a table: cut -d, -f1). Put "
                "an id that contains a separator in quotes: \"a,b\"");
  }
  IdLine out{number, {}};
  append_json_string(out.json, line);
  return take(std::move(out));
}

}  // namespace

Result<void> read_id_list(const std::string& path, const std::string& encoding, bool ids_alone,
                          const std::function<Result<void>(IdLine)>& take) {
  HF_TRY(TextFile file, TextFile::open(path == "-" ? "/dev/stdin" : path, encoding));
  std::string line;
  std::uint64_t number = 0;
  for (bool after_return = false;;) {
    HF_TRY(const std::string_view piece, file.next());
    if (piece.empty()) break;
    for (const char c : piece) {
      const bool ends_already = c == '\n' && after_return;
      after_return = c == '\r';
      if (ends_already) continue;
      if (c != '\n' && c != '\r') {
        line.push_back(c);
        continue;
      }
      HF_CHECK(take_id_line(line, ++number, path, ids_alone, take));
      line.clear();
    }
  }
  return take_id_line(line, ++number, path, ids_alone, take);
}

bool is_column_name(std::string_view json) {
  if (!json.starts_with('"')) return false;
  std::string name = disclosure::fold_case(json);
  std::erase_if(name, [](char c) { return c == '"' || c == ' ' || c == '_' || c == '-' || c == '.'; });
  if (name == "subject" || name == "subjects" || name == "email" || name == "emailaddress" || name == "username") {
    return true;
  }
  for (const std::string_view owner :
       {"", "subject", "user", "customer", "account", "member", "person", "client", "contact", "external"}) {
    for (const std::string_view kind : {"id", "ids", "uid", "uuid", "guid", "number"}) {
      if (name == std::string(owner).append(kind)) return true;
    }
  }
  return false;
}

}  // namespace holdfast::importer
