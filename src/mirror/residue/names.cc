#include "mirror/residue/names.h"

#include <fmt/format.h>

#include <algorithm>

#include "importer/draft/words.h"
#include "mirror/residue/residue_text.h"

namespace holdfast::mirror {
namespace {

constexpr std::size_t kSearchedBytesMin = 4, kStrongBytesMin = 6;
constexpr std::string_view kCommonNames =
    "admin administrator root test tester testuser user guest support info system demo default unknown anonymous ghost "
    "deleted deleteduser none null true false";

bool is_ascii_between(char c, char first, char last) { return c >= first && c <= last; }

/// "IdaVossberg" has two words, which folding would hide.
std::string with_spaces_before_capitals(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (is_ascii_between(c, 'A', 'Z') && !out.empty() && is_ascii_between(out.back(), 'a', 'z')) out += ' ';
    out += c;
  }
  return out;
}

std::vector<std::string> words_of_folded(std::string_view folded) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at < folded.size(); ++at) {
    if (!is_word_byte(folded[at])) continue;
    if (at == 0 || !is_word_byte(folded[at - 1])) out.emplace_back();
    out.back() += folded[at];
  }
  return out;
}

}  // namespace

NameForms name_forms(std::string_view name, bool is_user_name) {
  thread_local TextFolder folder;
  const std::vector<std::string> words = words_of_folded(folder.fold(with_spaces_before_capitals(name)));
  const std::string letters = importer::draft::joined(words);
  const auto digits =
      static_cast<std::size_t>(std::ranges::count_if(letters, [](char c) { return is_ascii_between(c, '0', '9'); }));
  if (letters.size() < kSearchedBytesMin || digits == letters.size() ||
      importer::draft::is_listed(letters, kCommonNames))
    return {};
  NameForms out{NameStrength::weak, {std::string(trim_to_words(folder.fold(name)))}};
  for (const char* const separator : {"", " ", "_", "-", ".", "+"})
    out.spellings.insert(fmt::format("{}", fmt::join(words, separator)));
  if (is_user_name && letters.size() >= kStrongBytesMin)
    out.strength = words.size() > 1 || digits > 0 ? NameStrength::as_words : NameStrength::as_value;
  return out;
}

bool is_placeholder_name(std::string_view name) {
  return importer::draft::any_listed(
      importer::draft::split_words(name.substr(0, name.find('@'))),
      "ghost deleted removed erased anonymous anonymised anonymized anon former nobody unknown placeholder system");
}

}  // namespace holdfast::mirror
