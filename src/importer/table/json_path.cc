#include "importer/table/json_path.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/ascii.h"

namespace holdfast::importer {
namespace {

bool is_json_index(std::string_view name) {
  return !name.empty() && name.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Names the kind of `value` if `path` cannot lead into it. An empty array is none, since PHP writes an empty object
/// so.
std::string_view json_obstacle(std::string_view value, std::string_view path) {
  const bool wants_element = is_json_index(path.substr(0, path.find('.')));
  if (value.starts_with('"')) return "a text";
  if (value == "true" || value == "false") return "a boolean";
  if (value.starts_with('[')) return wants_element || !JsonMembers(value).next() ? "" : "an array";
  if (!value.starts_with('{')) return "a number";
  if (!wants_element) return {};
  // An object may have numbers as names, and lack this one.
  JsonMembers members(value);
  bool has_members = false;
  while (const auto member = members.next()) {
    if (is_json_index(member->name)) return {};
    has_members = true;
  }
  return has_members ? "an object" : "";
}

void match_json_path(std::string_view container, std::string_view path, bool ignore_case, JsonMatch& out) {
  JsonMembers members(container);
  while (const auto member = members.next()) {
    if (!json_path_begins_with(path, member->name, ignore_case)) continue;
    const bool is_whole = path.size() == member->name.size();
    if (is_whole || member->value == "null") {
      out = {member->value, out.count + 1, !is_whole, {}, 0};
    } else {
      const std::string_view rest = path.substr(member->name.size() + 1);
      if (const std::string_view obstacle = json_obstacle(member->value, rest); !obstacle.empty()) {
        out.obstacle = obstacle;
        out.behind_obstacle = rest.size() + 1;
      }
      match_json_path(member->value, rest, ignore_case, out);
    }
  }
}

}  // namespace

JsonMembers::JsonMembers(std::string_view container) : text_(container) {
  skip(" \t\r");
  const std::string_view first = text_.substr(at_, 1);
  is_array_ = first == "[";
  at_ = is_array_ || first == "{" ? at_ + 1 : text_.size();
}

void JsonMembers::skip(std::string_view signs) { at_ = std::min(text_.find_first_not_of(signs, at_), text_.size()); }

void JsonMembers::skip_string() {
  for (++at_; at_ < text_.size() && text_[at_] != '"'; ++at_) {
    if (text_[at_] == '\\') ++at_;
  }
  at_ = std::min(at_ + 1, text_.size());
}

std::optional<JsonMembers::Member> JsonMembers::next() {
  skip(" \t\r,");
  if (at_ == text_.size() || (!is_array_ && text_[at_] != '"')) return std::nullopt;
  Member out;
  if (is_array_) {
    out.name = std::to_string(index_++);
  } else {
    const std::size_t name = at_;
    skip_string();
    out.name = json_text(text_.substr(name, at_ - name)).value_or("");
    skip(" \t\r:");
  }
  const std::size_t begin = at_;
  for (std::size_t depth = 0; at_ < text_.size(); ++at_) {
    const char c = text_[at_];
    if (depth == 0 && (c == ',' || c == '}' || c == ']')) break;
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (c == '"') skip_string(), --at_;
  }
  if (at_ == begin) return std::nullopt;
  out.value = text_.substr(begin, text_.find_last_not_of(" \t\r", at_ - 1) + 1 - begin);
  return out;
}

std::optional<std::string> json_text(std::string_view value) {
  if (value.size() < 2 || value.front() != '"' || value.back() != '"') return std::nullopt;
  if (value.find('\\') == std::string_view::npos) return std::string(value.substr(1, value.size() - 2));
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse({value.data(), value.size()}, wrong);
  if (wrong) return std::nullopt;
  return std::string(parsed.get_string().data(), parsed.get_string().size());
}

std::string normal_json_path(std::string_view path) {
  std::string out(path);
  for (std::size_t open = 0; (open = out.find('[', open)) != std::string::npos; ++open) {
    const std::size_t close = out.find_first_not_of("0123456789", open + 1);
    if (close == std::string::npos || close == open + 1 || out[close] != ']') continue;
    out.erase(close, 1);
    out[open] = '.';
  }
  return out;
}

bool json_path_begins_with(std::string_view path, std::string_view name, bool ignore_case) {
  if (path.size() < name.size() || (path.size() > name.size() && path[name.size()] != '.')) return false;
  const auto lower = [ignore_case](char c) { return ignore_case ? ascii_lower(c) : c; };
  return std::ranges::equal(path.substr(0, name.size()), name, {}, lower, lower);
}

JsonMatch find_json_path(std::string_view object, std::string_view path) {
  JsonMatch out;
  match_json_path(object, path, false, out);
  if (out.count == 0) match_json_path(object, path, true, out);
  return out;
}

}  // namespace holdfast::importer
