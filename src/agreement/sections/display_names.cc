#include "agreement/sections/display_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "agreement/syntax/line.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kDisplayNameCharactersMax = 60, kDisplayLanguagesMax = 40;

bool is_language_code(std::string_view code) {
  return code.size() == 2 && std::ranges::all_of(code, [](char c) { return c >= 'a' && c <= 'z'; });
}

void add_display_text(const std::string& language, const Node& node, DisplayName& out, Findings& findings) {
  const std::string* const text = text_of(node, "the name that people see", findings);
  if (!text) return;
  std::string line = trimmed_scalar(*text);
  const std::string problem = line_problem(line, kDisplayNameCharactersMax);
  if (!problem.empty()) findings.add("agreement.display.name", node.at, fmt::format("the display name {}", problem));
  out.emplace_back(language, std::move(line));
}

}  // namespace

DisplayName read_display_name(const Terms& terms, Findings& findings) {
  DisplayName out;
  const Node* const node = terms.optional("display-name");
  if (!node) return out;
  if (node->kind != Node::Kind::map) {
    add_display_text("", *node, out, findings);
    return out;
  }
  if (node->members.empty() || node->members.size() > kDisplayLanguagesMax) {
    findings.add("agreement.display.language", node->at,
                 fmt::format("a display name needs 1 to {} languages, such as {{en: Orders, fr: Commandes}}",
                             kDisplayLanguagesMax));
    return out;
  }
  for (const Node::Member& member : node->members) {
    if (is_language_code(member.key)) {
      add_display_text(member.key, member.value, out, findings);
    } else {
      findings.add("agreement.display.language", member.at,
                   "expected a two-letter language code such as en or fr; put a name that has a comma in quotes");
    }
  }
  return out;
}

std::string describe_display_name(const DisplayName& name) {
  std::string out;
  for (const auto& [language, text] : name) {
    out += out.empty() ? "\"" : ", \"";
    for (const char c : text) {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
    out += language.empty() ? "\"" : "\" (" + language + ")";
  }
  return out.empty() ? "none" : out;
}

}  // namespace holdfast::agreement
