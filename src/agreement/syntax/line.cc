#include "agreement/syntax/line.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"

namespace holdfast::agreement {

std::string trimmed_scalar(const std::string& text) { return text.substr(0, text.find_last_not_of(" \n") + 1); }

std::string line_problem(std::string_view line, std::size_t characters_max) {
  if (line.empty()) return "is empty; fill it in or remove the term";
  if (line.find('\n') != std::string_view::npos) return "has several lines; separate them with commas";
  // The document's bytes are checked already, but an escape in double quotes can produce any character.
  if (!is_plain_line(line)) return "has a control character, or one that changes the direction of writing; remove it";
  const auto starts_character = [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; };
  const auto characters = static_cast<std::size_t>(std::ranges::count_if(line, starts_character));
  if (characters <= characters_max) return {};
  return fmt::format("has {} characters; at most {} are allowed", characters, characters_max);
}

}  // namespace holdfast::agreement
