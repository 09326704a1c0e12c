#include "importer/table/column_names.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/near.h"
#include "disclosure/unicode.h"
#include "importer/table/guess.h"

namespace holdfast::importer {

std::pair<std::string, std::string> split_pair(const std::string& text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string::npos) return {text, text};
  return {text.substr(0, equals), text.substr(equals + 1)};
}

std::string folded(std::string_view name) { return disclosure::fold_case(disclosure::trimmed(name)); }

std::vector<std::size_t> columns_named(std::span<const std::string> header, std::string_view name) {
  std::vector<std::size_t> exact, near;
  const std::string wanted = folded(name);
  for (std::size_t i = 0; i < header.size(); ++i) {
    if (header[i] == name) exact.push_back(i);
    if (folded(header[i]) == wanted) near.push_back(i);
  }
  return exact.empty() ? near : exact;
}

bool has_column(std::span<const std::string> header, std::string_view name) {
  return !columns_named(header, name).empty();
}

Result<std::size_t> find_column(const std::vector<std::string>& header, const std::string& column) {
  const auto found = columns_named(header, column);
  if (found.size() == 1) return found.front();
  if (found.size() > 1) {
    return fail(Code::invalid, "cli.import.column", column, "two columns have this name; rename one in the file");
  }
  const std::vector<std::string_view> views(header.begin(), header.end());
  return fail(Code::invalid, "cli.import.column", column,
              fmt::format("the file has no such column; it has {}{}", list_names(header), did_you_mean(column, views)));
}

Result<std::size_t> find_subject_column(const agreement::Collection& collection, const std::vector<std::string>& row,
                                        const std::string& column) {
  auto found = find_column(row, column);
  if (found) return found;
  // A single usual name proves little, since "member" and "mobile" are values too.
  const auto names = static_cast<std::size_t>(std::ranges::count_if(
      row, [&](const std::string& cell) { return is_usual_column_name(cell) || find_field(collection, cell); }));
  const bool is_header = names >= std::min<std::size_t>(2, row.size()) && std::ranges::none_of(row, looks_like_value);
  if (is_header || has_column(row, column)) {
    add_advice(found.error(), "--subject names the column of the subject's id");
    return found;
  }
  return fail(Code::invalid, "cli.import.column", column,
              "the file has no such column. Its first row is not shown, since it may hold a person's values. If the "
              "file has no header, add a first row that names the columns; otherwise --subject names the column of "
              "the subject's id");
}

Result<const agreement::Field*> find_field(const agreement::Collection& collection, const std::string& name) {
  const agreement::Field* near = nullptr;
  std::vector<std::string_view> names;
  for (const auto& field : collection.fields) {
    if (field.name == name) return &field;
    if (folded(field.name) == folded(name)) near = &field;
    names.push_back(field.name);
  }
  if (near) return near;
  return fail(Code::invalid, "cli.import.field", list_names({&name, 1}),
              fmt::format("collection {} has no such field; it has {}{}", collection.name, fmt::join(names, ", "),
                          did_you_mean(name, names)));
}

void add_advice(Error& error, std::string_view advice) {
  error.what.insert(std::min(error.what.rfind("; did you mean "), error.what.size()), fmt::format("; {}", advice));
}

bool looks_like_value(std::string_view cell) {
  cell = disclosure::trimmed(cell);
  const std::size_t at = cell.find('@');
  return cell == "\\N" || (at != std::string_view::npos && at > 0) ||
         (cell.find_first_not_of("0123456789 +-.,:/()'") == std::string_view::npos &&
          cell.find_first_of("0123456789") != std::string_view::npos);
}

std::string list_names(std::span<const std::string> names) {
  constexpr std::size_t kNamesShown = 50, kCharactersShown = 64, kCodePointsEach = 4;
  std::string out;
  for (std::size_t i = 0; i < std::min(names.size(), kNamesShown); ++i) {
    if (i > 0) out += ", ";
    const bool is_long = disclosure::is_longer_than(names[i], kCharactersShown);
    out += is_long ? disclosure::first_characters(names[i], kCharactersShown, kCodePointsEach) + "…" : names[i];
  }
  if (names.size() > kNamesShown) out += fmt::format(" and {} more", names.size() - kNamesShown);
  return out;
}

}  // namespace holdfast::importer
