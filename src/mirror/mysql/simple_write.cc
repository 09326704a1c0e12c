#include "mirror/mysql/simple_write.h"

#include <algorithm>
#include <vector>

#include "base/ascii.h"

namespace holdfast::mirror::mysql {
namespace {

/// Splits at spaces and commas outside quotes and parentheses. It is empty if the statement has a comment or a
/// backslash.
std::vector<std::string_view> outer_words(std::string_view sql) {
  std::vector<std::string_view> out;
  std::size_t begin = 0, depth = 0;
  char quote = 0;
  for (std::size_t at = 0; at <= sql.size(); ++at) {
    const char c = at < sql.size() ? sql[at] : ' ';
    if (c == '\\') return {};
    if (quote != 0 || c == '\'' || c == '"' || c == '`') {
      quote = quote == 0 ? c : quote == c ? '\0' : quote;
      continue;
    }
    if (c == '#' || c == ';' || sql.substr(at, 2) == "--" || sql.substr(at, 2) == "/*") return {};
    if (c == '(') ++depth;
    if (c == ')') --depth;
    if (depth != 0 || std::string_view(" \t\r\n,").find(c) == std::string_view::npos) continue;
    if (at > begin) out.push_back(sql.substr(begin, at - begin));
    if (c == ',') out.push_back(sql.substr(at, 1));
    begin = at + 1;
  }
  return out;
}

bool is_among(std::string_view word, std::initializer_list<std::string_view> keywords) {
  return std::ranges::count(keywords, ascii_lower(std::string(word))) > 0;
}

}  // namespace

std::optional<SimpleWrite> parse_simple_write(std::string_view sql) {
  const std::vector<std::string_view> words = outer_words(sql.substr(0, sql.find_last_not_of("; \n") + 1));
  const auto find = [&words](std::initializer_list<std::string_view> keywords) {
    const auto is_it = [&](std::string_view word) { return is_among(word, keywords); };
    return static_cast<std::size_t>(std::ranges::find_if(words, is_it) - words.begin());
  };
  const auto text = [&words](std::size_t first, std::size_t end) {
    return std::string(words[first].begin(), words[end - 1].end());
  };
  const std::size_t where = find({"where"}), end = words.size();
  const bool is_delete = find({"delete"}) == 0;
  if (where + 1 >= end || find({"order", "limit", "returning", "using", "low_priority", "quick", "ignore"}) < end ||
      (!is_delete && find({"update"}) != 0))
    return std::nullopt;
  const std::size_t first = is_delete ? find({"from"}) + 1 : 1, after = is_delete ? where : find({"set"});
  if (first > 3 || first >= after || (!is_delete && after + 1 >= where)) return std::nullopt;
  std::size_t alias = first + 1 < after && is_among(words[first + 1], {"as"}) ? first + 2 : first + 1;
  if (alias >= after || is_among(words[alias], {",", "join", "inner", "left", "right", "cross"})) alias = first;
  // With joins, only a DELETE says which table it writes.
  if (first == 3 ? words[1] != words[alias] : alias + 1 != after) return std::nullopt;
  std::string table(words[first].substr(words[first].rfind('.') + 1));
  std::erase_if(table, [](char c) { return c == '"' || c == '`'; });
  return SimpleWrite{table, std::string(words[alias]), text(first, after), text(where + 1, end),
                     is_delete ? "" : text(after + 1, where)};
}

}  // namespace holdfast::mirror::mysql
