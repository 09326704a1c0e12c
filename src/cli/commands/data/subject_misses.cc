#include "cli/commands/data/subject_misses.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "base/plain.h"
#include "cli/frame/command.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kSpreadsheetDigits = 15;

/// "line 4", "lines 4, 9", or the first ten and how many more.
std::string list_of_lines(std::vector<std::uint64_t> numbers) {
  constexpr std::size_t kShown = 10;
  std::ranges::sort(numbers);
  const auto shown = std::span(numbers).first(std::min(numbers.size(), kShown));
  return fmt::format("line{} {}{}", numbers.size() == 1 ? "" : "s", fmt::join(shown, ", "),
                     numbers.size() > kShown ? fmt::format(" and {} more", numbers.size() - kShown) : "");
}

}  // namespace

std::size_t hash_of_person(std::string_view id) {
  return std::hash<std::string>()(disclosure::visible_id(id));
}

void ListMisses::add(const AnsweredLine& line) {
  const std::string_view id = disclosure::trimmed(line.subject);
  const bool is_long_number = id.size() > kSpreadsheetDigits && id.find_first_not_of("0123456789") == id.npos;
  if (is_long_number && id.find_first_not_of('0', kSpreadsheetDigits) != id.npos) long_numbers_are_whole_ = true;
  const std::hash<std::string_view> hash;
  if (line.matched) matched_.insert({hash_of_person(id), hash(line.subject)});
  if (line.matched && line.doubt.empty()) return;
  const std::size_t held_as = line.held_as.empty() ? 0 : hash(line.held_as);
  by_doubt_[std::string(line.doubt)].push_back({line.number, hash_of_person(id), held_as, is_long_number});
}

std::uint64_t ListMisses::report(std::string_view done, std::string_view unmatched_means) const {
  std::vector<std::uint64_t> unmatched;
  std::map<std::string_view, std::vector<std::uint64_t>> missed, beside;
  bool any_held = false;
  for (const auto& [doubt, lines] : by_doubt_) {
    for (const Line& line : lines) {
      const bool matched = matched_.contains(line.id);
      const bool stands = !doubt.empty() && !matched_.contains(line.held_as);
      any_held = any_held || (stands && line.held_as != 0);
      if (stands && (!matched || line.held_as != 0)) {
        (matched ? beside : missed)[doubt].push_back(line.number);
      } else if (!matched && line.is_long_number && !long_numbers_are_whole_) {
        missed["the id has only zeros after its 15th digit, which suggests that a spreadsheet rounded it"].push_back(line.number);
      } else if (!matched) {
        unmatched.push_back(line.number);
      }
    }
  }
  if (!unmatched.empty()) {
    print_warning(fmt::format("{} matched nobody ({}): {}", counted(unmatched.size(), "id", "ids"),
                              list_of_lines(unmatched), unmatched_means));
  }
  for (const auto& [doubt, lines] : beside) {
    print_warning(fmt::format("{}: {}, but {}", list_of_lines(lines), done, doubt));
  }
  std::uint64_t count = 0;
  for (const auto& [doubt, lines] : missed) {
    print_warning(fmt::format("{}: not {}: {}", list_of_lines(lines), done, doubt));
    count += lines.size();
  }
  if (any_held) {
    print_warning(
        "a similar id may belong to another person, so it was not changed. The output shows each one as doubt.held_as. "
        "If they are the people you mean, submit them as a list: jq '.doubt.held_as // empty' OUTPUT");
  } else if (count > 0) {
    print_warning("export the ids again as text, and submit that list");
  }
  return count;
}

}  // namespace holdfast::cli
