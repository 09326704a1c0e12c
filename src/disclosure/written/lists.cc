#include "disclosure/written/lists.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <cstdint>
#include <optional>

#include "disclosure/unicode.h"

namespace holdfast::written {
namespace {

namespace json = boost::json;
using disclosure::trimmed;

constexpr std::string_view kFrozenSet = "frozenset({";

void skip_spaces(std::string_view& text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
}

void append_character(std::string& out, std::uint32_t point) {
  const auto add = [&out](std::uint32_t byte) { out += static_cast<char>(byte); };
  if (point < 0x80) return add(point);
  if (point < 0x800) {
    add(0xC0 | (point >> 6));
  } else {
    if (point < 0x10000) {
      add(0xE0 | (point >> 12));
    } else {
      add(0xF0 | (point >> 18));
      add(0x80 | ((point >> 12) & 0x3F));
    }
    add(0x80 | ((point >> 6) & 0x3F));
  }
  add(0x80 | (point & 0x3F));
}

/// What Python's repr() writes behind a backslash, taken off `text`: \n, \xa0, \u200b. False of what it never writes.
bool take_escape(std::string_view& text, std::string& out) {
  if (text.empty()) return false;
  const char kind = text.front();
  text.remove_prefix(1);
  if (kind == '\\' || kind == '\'' || kind == '"') {
    out += kind;
    return true;
  }
  if (kind == 'n' || kind == 'r' || kind == 't') {
    out += kind == 'n' ? '\n' : kind == 'r' ? '\r' : '\t';
    return true;
  }
  const std::size_t digits = kind == 'x' ? 2 : kind == 'u' ? 4 : kind == 'U' ? 8 : 0;
  std::uint32_t point = 0;
  const char* const begin = text.data();
  if (digits == 0 || text.size() < digits) return false;
  const auto [end, wrong] = std::from_chars(begin, begin + digits, point, 16);
  const bool half = point >= 0xD800 && point < 0xE000;  // of a character, which is none
  if (wrong != std::errc() || end != begin + digits || half || point > 0x10FFFF) return false;
  append_character(out, point);
  text.remove_prefix(digits);
  return true;
}

/// What stands between quotation marks of the kind that `text` begins with. A backslash keeps the next character, or
/// says one as Python has it. Nothing when there is no end.
std::optional<std::string> take_quoted(std::string_view& text, bool python) {
  const char quote = text.front();
  std::string_view rest = text.substr(1);
  std::string out;
  while (!rest.empty()) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == quote) {
      text = rest;
      return out;
    }
    if (c != '\\') {
      out += c;
    } else if (python) {
      if (!take_escape(rest, out)) return std::nullopt;
    } else if (!rest.empty()) {
      out += rest.front();
      rest.remove_prefix(1);
    }
  }
  return std::nullopt;
}

/// PostgreSQL, 8.15.6: bare texts have no braces, commas, quotes or backslashes; a bare NULL is no text.
std::optional<std::string> take_bare(std::string_view& text) {
  // A text in single quotes belongs to a Python set or dictionary, and its quotes must not become part of a value.
  if (std::string_view rest = text; rest.starts_with('\'') && take_quoted(rest, true)) {
    if (rest.starts_with(',') || rest.starts_with(':') || rest.starts_with('}')) return std::nullopt;
  }
  const std::size_t end = std::min(text.find_first_of(",}"), text.size());
  const std::string_view found = trimmed(text.substr(0, end));
  if (found.empty() || found == "NULL" || found.find_first_of("{\"\\") != std::string_view::npos) return std::nullopt;
  text.remove_prefix(end);
  return std::string(found);
}

/// Between `open` and `close`, with commas.
std::optional<json::array> read_written(std::string_view text, char close, bool bare) {
  json::array out;
  text.remove_prefix(1);
  skip_spaces(text);
  if (text.size() == 1 && text.front() == close) return out;
  while (!text.empty()) {
    const bool quoted = text.front() == '"' || (!bare && text.front() == '\'');
    if (!quoted && !bare) return std::nullopt;
    auto item = quoted ? take_quoted(text, !bare) : take_bare(text);
    if (!item) return std::nullopt;
    out.emplace_back(*std::move(item));
    skip_spaces(text);
    if (text.size() == 1 && text.front() == close) return out;
    if (!text.starts_with(',')) return std::nullopt;
    text.remove_prefix(1);
    skip_spaces(text);
    if (!bare && text.size() == 1 && text.front() == close) return out;  // ('vip',)
  }
  return std::nullopt;
}

std::optional<json::array> read_list_literal(std::string_view text) {
  if (text == "set()" || text == "frozenset()") return json::array();
  if (text.starts_with(kFrozenSet)) text = text.substr(kFrozenSet.size() - 1, text.size() - kFrozenSet.size());
  if (text.front() != '{') return read_written(text, text.front() == '[' ? ']' : ')', false);
  // PostgreSQL's arrays and Python's sets both have braces.
  if (auto array = read_written(text, '}', true)) return array;
  return read_written(text, '}', false);
}

/// "new, old" in front of a separator or the end, with a quotation mark doubled within, as in CSV.
std::optional<std::string> take_cell(std::string_view& text, std::string_view separator) {
  if (!text.starts_with('"')) return std::nullopt;
  std::string out;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] != '"') {
      out += text[i];
    } else if (text.substr(i + 1).starts_with('"')) {
      out += text[i++];
    } else {
      std::string_view rest = text.substr(i + 1);
      skip_spaces(rest);
      if (!rest.empty() && !rest.starts_with(separator)) return std::nullopt;
      text = rest;
      return out;
    }
  }
  return std::nullopt;
}

json::array split(std::string_view text, std::string_view separator) {
  json::array out;
  while (true) {
    skip_spaces(text);
    if (auto item = take_cell(text, separator)) {
      out.emplace_back(*std::move(item));
    } else {
      const std::string_view bare = text.substr(0, text.find(separator));
      if (const std::string_view found = trimmed(bare); !found.empty()) out.emplace_back(found);
      text.remove_prefix(bare.size());
    }
    if (text.empty()) return out;
    text.remove_prefix(separator.size());
  }
}

}  // namespace

bool is_list_literal(std::string_view cell) {
  if (cell.starts_with('[') || cell.starts_with('{')) return true;
  if (cell == "()" || cell == "set()" || cell == "frozenset()") return true;
  return cell.ends_with(')') && (cell.starts_with("('") || cell.starts_with("(\"") || cell.starts_with(kFrozenSet));
}

Result<std::string> read_list(std::string_view cell, std::string_view separator, char shown) {
  boost::system::error_code error;
  const json::value list = json::parse(cell, error);
  if (!error && list.is_array()) return json::serialize(list);
  const std::string_view text = trimmed(cell);
  if (is_list_literal(text)) {
    if (const auto written = read_list_literal(text)) return json::serialize(*written);
    return fail(
        Code::invalid, "cli.import.list", "",
        "the cell looks like a list, but is malformed or contains values other than texts; expected [\"vip\",\"new\"]");
  }
  if (separator.empty()) {
    return fail(Code::invalid, "cli.import.list", "",
                fmt::format("expected a list such as [\"vip\",\"new\"] in the cell; to read it as it is written, use "
                            "--list-separator \"{}\"",
                            shown == '\n'   ? std::string("\\n")
                            : shown == '\0' ? std::string(",")
                                            : std::string(1, shown)));
  }
  return json::serialize(split(text, separator));
}

}  // namespace holdfast::written
