#include "importer/postgres/copy_line.h"

#include <algorithm>
#include <optional>

namespace holdfast::importer::postgres {
namespace {

/// Returns the decoded size.
std::optional<std::size_t> unescape(std::span<char> cell) {
  constexpr std::string_view kEscapes = "\\bfnrtv", kMeanings = "\\\b\f\n\r\t\v";
  std::size_t size = 0;
  for (std::size_t i = 0; i < cell.size(); ++i) {
    if (cell[i] != '\\') {
      cell[size++] = cell[i];
      continue;
    }
    const std::size_t escape = ++i < cell.size() ? kEscapes.find(cell[i]) : std::string_view::npos;
    if (escape == std::string_view::npos) return std::nullopt;
    cell[size++] = kMeanings[escape];
  }
  return size;
}

}  // namespace

bool split_copy_line(std::span<char> line, std::vector<Cell>& cells) {
  cells.clear();
  const std::string_view text(line.data(), line.size());
  const bool has_escapes = text.find('\\') != std::string_view::npos;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find('\t', begin), text.size());
    const std::string_view cell = text.substr(begin, end - begin);
    if (!has_escapes) {
      cells.push_back({cell});
    } else if (cell == "\\N") {
      cells.push_back({{}, true});
    } else {
      const auto size = unescape(line.subspan(begin, cell.size()));
      if (!size) return false;
      cells.push_back({cell.substr(0, *size)});
    }
    begin = end + 1;
  }
  return true;
}

}  // namespace holdfast::importer::postgres
