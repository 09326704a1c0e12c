#include "importer/table/json_rows.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "importer/table/table_row.h"

namespace holdfast::importer {
namespace {

constexpr std::string_view kSpaces = " \t\r\n";
constexpr std::size_t kValueBytesMax = 2u << 20;  ///< more than a row may have

bool is_space(char c) { return kSpaces.find(c) != std::string_view::npos; }

}  // namespace

bool JsonRows::is_one(std::string_view begin) {
  const std::size_t first = begin.find_first_not_of(kSpaces);
  if (first == std::string_view::npos) return false;
  if (begin[first] == '[') return true;
  // "{" alone on its line, or a line that ends within the object and goes on with a member.
  const std::size_t end = begin.find('\n', first);
  if (begin[first] != '{' || end == std::string_view::npos) return false;
  const std::size_t next = begin.find_first_not_of(kSpaces, end);
  const std::size_t last = begin.find_last_not_of(kSpaces, end);
  return next != std::string_view::npos && begin[next] == '"' && (begin[last] == '{' || begin[last] == ',');
}

JsonRows::JsonRows(std::string_view begin, OnValue on_value)
    : JsonRows(begin.substr(0, begin.find_first_not_of(kSpaces) + 1).ends_with('['), std::move(on_value)) {
  by_element_ = array_ && shares_lines(begin);
}

bool JsonRows::shares_lines(std::string_view begin) {
  std::vector<std::uint64_t> lines;
  JsonRows look(true, [&lines](std::string_view, std::uint64_t line) { lines.push_back(line); });
  for (std::size_t at = 0; at < begin.size() && lines.size() < 2; ++at) {
    look.take(begin[at]);
    if (begin[at] == '\n') ++look.line_;
  }
  return lines.size() == 2 && lines[0] == lines[1];
}

Result<void> JsonRows::feed(std::string_view text) {
  for (const char c : text) {
    if (ended_ && !is_space(c)) {
      return fail(Code::invalid, "cli.import.json", fmt::format("line {}", line_),
                  "there is data after the end of the JSON array; only the array's elements were sent");
    }
    take(c);
    if (c == '\n') ++line_;
  }
  if (value_.size() <= kValueBytesMax) return {};
  return fail(Code::invalid, "cli.import.json", fmt::format("line {}", value_line_),
              "the value that begins here does not end within 2 MiB; only the rows before it were sent");
}

Result<void> JsonRows::finish() const {
  if (!in_value_ && (!array_ || ended_)) return {};
  return fail(Code::invalid, "cli.import.json", fmt::format("line {}", in_value_ ? value_line_ : line_),
              "the file ends within a JSON value; only the rows before it were sent");
}

void JsonRows::end_value() {
  ++values_;
  on_value_(value_, by_element_ ? values_ : value_line_);
  value_.clear();
  in_value_ = false;
}

void JsonRows::take(char c) {
  if (!in_value_) {
    if (is_space(c) || (array_ && c == ',')) return;
    if (array_ && !begun_) {
      begun_ = true;
      return;
    }
    if (array_ && c == ']') {
      ended_ = true;
      return;
    }
    in_value_ = true;
    value_line_ = line_;
  }
  if (in_string_) {
    // JSON has no line end within a string: a tab is as wrong, and keeps the value on its line to be told so.
    value_ += c == '\n' || c == '\r' ? '\t' : c;
    in_string_ = escaped_ || c != '"';
    escaped_ = !escaped_ && c == '\\';
    return;
  }
  if (depth_ == 0 && (is_space(c) || c == ',' || c == ']')) {
    if (value_.empty()) value_ = c;  // a stray sign is reported as a row that is not JSON
    end_value();
    ended_ = array_ && c == ']';
    return;
  }
  value_ += is_space(c) ? ' ' : c;
  in_string_ = c == '"';
  if (c == '{' || c == '[') ++depth_;
  if ((c == '}' || c == ']') && depth_ > 0 && --depth_ == 0) end_value();
}

void JsonLines::feed(std::string_view text) {
  for (std::size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1)) {
    hold(text.substr(0, end));
    finish();
  }
  hold(text);
}

void JsonLines::hold(std::string_view part) {
  too_long_ = too_long_ || held_.size() + part.size() > kFileRowBytesMax;
  if (!too_long_) held_ += part;
}

void JsonLines::finish() {
  ++number_;
  if (held_.ends_with('\r')) held_.pop_back();
  if (std::exchange(too_long_, false)) {
    on_line_({}, number_);
  } else if (held_.find_first_not_of(' ') != std::string::npos) {
    on_line_(held_, number_);
  }
  held_.clear();
}

}  // namespace holdfast::importer
