#include "mirror/source/placeholders.h"

#include <algorithm>
#include <array>
#include <functional>

#include "base/bytes.h"
#include "base/plain.h"

namespace holdfast::mirror {
namespace {

/// It never looks for placeholders in a value.
std::string replace_placeholders(std::string_view text,
                                 const std::function<std::string(const std::string&)>& value_of) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t end = text[at] == '{' ? text.find_first_of("{}\"':;, \n", at + 1) : at;
    if (end == std::string_view::npos || end <= at + 1 || text[end] != '}') {
      out += text[at];
      continue;
    }
    out += value_of(std::string(text.substr(at + 1, end - at - 1)));
    at = end;
  }
  return out;
}

Result<void> check_values(std::string_view text, const PlaceholderValues& values) {
  for (const std::string& name : placeholders_in(text)) {
    const auto found = values.find(name);
    // A server would resolve dots as steps of the path, however they are encoded (RFC 3986, 6.2.2).
    if (found != values.end() && !found->second.empty() && found->second != "." && found->second != "..") continue;
    return fail(Code::invalid, "mirror.erase", "",
                "the person's " + to_plain(name) +
                    " is empty or only dots, so it cannot be passed to the app; erase them by hand");
  }
  return {};
}

}  // namespace

std::set<std::string> placeholders_in(std::string_view text) {
  std::set<std::string> out;
  replace_placeholders(text, [&](const std::string& name) { return *out.insert(name).first; });
  return out;
}

bool has_placeholder_in_script(const std::vector<std::string>& words) {
  constexpr std::array<std::string_view, 7> kShells{"sh", "bash", "dash", "ash", "zsh", "su", "runuser"};
  bool is_in_shell = false, is_script = false;
  for (const std::string& word : words) {
    const bool is_option = word.starts_with('-');
    if (!placeholders_in(word).empty() && (is_script || (is_in_shell && word.starts_with("--command")))) return true;
    is_script = is_in_shell && is_option &&
                (is_script || word == "--command" || (!word.starts_with("--") && word.find('c') != std::string::npos));
    is_in_shell = is_in_shell || std::ranges::count(kShells, word.substr(word.rfind('/') + 1)) > 0;
  }
  return false;
}

Result<std::string> fill_url(std::string_view url, const PlaceholderValues& values) {
  HF_CHECK(check_values(url, values));
  return replace_placeholders(url, [&](const std::string& name) { return percent_encode(values.at(name)); });
}

Result<std::string> fill_argument(std::string_view argument, const PlaceholderValues& values) {
  HF_CHECK(check_values(argument, values));
  std::string out = replace_placeholders(argument, [&](const std::string& name) { return values.at(name); });
  if (argument.starts_with('-') || !out.starts_with('-')) return out;
  return fail(Code::invalid, "mirror.erase", "",
              "the program would take one of the person's values for an option; join it to its option with '=', or "
              "erase them by hand");
}

}  // namespace holdfast::mirror
