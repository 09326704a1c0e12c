#include "importer/draft/words.h"

#include <fmt/format.h>
#include <utf8proc.h>

#include <algorithm>
#include <array>

#include "agreement/syntax/spelling.h"
#include "disclosure/unicode.h"

namespace holdfast::importer::draft {
namespace {

constexpr std::string_view kIdWords =
    "id uid uuid guid pk fk no nr num number nummer numero numer cislo code cod codigo codice ref";
/// Languages that write compounds as one word.
constexpr std::array<std::string_view, 6> kIdEndings{"nummer", "number", "numero", "uuid", "nr", "id"};
constexpr std::string_view kOrdinaryWordsInId =
    "paid unpaid prepaid valid invalid void grid android hybrid covid fluid";

/// The Latin spelling of a lower-case letter that has no decomposition.
std::string_view transliterated(char32_t letter) {
  static constexpr std::array<std::string_view, 25> kGreek{"a", "v", "g", "d", "e",  "z",  "i", "th", "i",
                                                           "k", "l", "m", "n", "x",  "o",  "p", "r",  "s",
                                                           "s", "t", "y", "f", "ch", "ps", "o"};
  static constexpr std::array<std::string_view, 32> kCyrillic{
      "a", "b", "v", "g", "d", "e", "zh", "z",  "i",  "i",   "k", "l", "m", "n", "o",  "p",
      "r", "s", "t", "u", "f", "h", "ts", "ch", "sh", "sht", "a", "y", "",  "e", "yu", "ya"};
  static constexpr std::array<std::pair<char32_t, std::string_view>, 13> kOthers{{{U'ß', "ss"},
                                                                                  {U'æ', "ae"},
                                                                                  {U'ø', "o"},
                                                                                  {U'œ', "oe"},
                                                                                  {U'ł', "l"},
                                                                                  {U'đ', "d"},
                                                                                  {U'ð', "d"},
                                                                                  {U'þ', "th"},
                                                                                  {U'ı', "i"},
                                                                                  {U'і', "i"},
                                                                                  {U'є', "e"},
                                                                                  {U'º', "o"},
                                                                                  {U'ª', "a"}}};
  if (letter >= U'α' && letter <= U'ω') return kGreek.at(letter - U'α');
  if (letter >= U'а' && letter <= U'я') return kCyrillic.at(letter - U'а');
  const auto found = std::ranges::find(kOthers, letter, &std::pair<char32_t, std::string_view>::first);
  return found == kOthers.end() ? "?" : found->second;
}

struct Letter {
  enum class Kind : std::uint8_t { separator, lower, upper, digit, unknown } kind = Kind::separator;
  std::string text;
};

Letter letter_of(utf8proc_int32_t point) {
  using Kind = Letter::Kind;
  if (point >= '0' && point <= '9') return {Kind::digit, std::string(1, static_cast<char>(point))};
  // French writes "N° client", mostly with the degree sign.
  if (point == U'°') return {Kind::lower, "o"};
  const utf8proc_category_t category = utf8proc_category(point);
  if (category < UTF8PROC_CATEGORY_LU || category > UTF8PROC_CATEGORY_LO) return {};
  const utf8proc_int32_t lower = utf8proc_tolower(point);
  std::string text = lower < 0x80 ? std::string(1, static_cast<char>(lower))
                                  : std::string(transliterated(static_cast<char32_t>(lower)));
  const Kind kind = text == "?" ? Kind::unknown : lower == point ? Kind::lower : Kind::upper;
  return {kind, std::move(text)};
}

std::vector<Letter> letters_of(std::string_view name) {
  const std::string text = disclosure::to_nfd(name);
  std::vector<Letter> out;
  for (std::size_t at = 0; at < text.size();) {
    utf8proc_int32_t point = 0;
    const utf8proc_ssize_t size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data() + at),
                                                   static_cast<utf8proc_ssize_t>(text.size() - at), &point);
    at += size > 0 ? static_cast<std::size_t>(size) : 1;
    if (size > 0 && utf8proc_category(point) != UTF8PROC_CATEGORY_MN) out.push_back(letter_of(point));
  }
  return out;
}

template <class Matches>
bool any_word_of(std::string_view list, const Matches& matches) {
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(' '), list.size());
    if (matches(list.substr(0, end))) return true;
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return false;
}

}  // namespace

Words split_words(std::string_view name) {
  using Kind = Letter::Kind;
  const std::vector<Letter> letters = letters_of(name);
  Words out;
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const Kind kind = letters[i].kind, before = i > 0 ? letters[i - 1].kind : Kind::separator;
    if (kind == Kind::separator || (kind == Kind::unknown && before == kind)) continue;
    // In "IPAddress", the last capital begins a word.
    const bool ends_capitals = kind == Kind::upper && i + 1 < letters.size() && letters[i + 1].kind == Kind::lower;
    const bool continues = (before == kind && !ends_capitals) || (before == Kind::upper && kind == Kind::lower);
    if (!continues) out.emplace_back();
    out.back() += letters[i].text;
  }
  std::erase(out, "");
  return out;
}

std::string joined(std::span<const std::string> words) { return fmt::format("{}", fmt::join(words, "")); }

bool is_listed(std::string_view word, std::string_view list) {
  if (word.empty()) return false;
  for (std::size_t at = list.find(word); at != std::string_view::npos; at = list.find(word, at + 1)) {
    const std::size_t end = at + word.size();
    if ((at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' ')) return true;
  }
  return false;
}

bool any_listed(std::span<const std::string> words, std::string_view list) {
  return std::ranges::any_of(words, [list](const std::string& word) { return is_listed(word, list); });
}

std::string_view noun_stem(std::string_view word) {
  constexpr std::size_t kStemMin = 4;
  if (word == "people") return "person";
  if (word == "repo" || word == "repos") word = "repository";
  if (word.size() == kStemMin && word.ends_with('s')) word.remove_suffix(1);
  while (word.size() > kStemMin && (word.find_last_of("aeiouys") == word.size() - 1 || word.ends_with("en"))) {
    word.remove_suffix(1);
  }
  return word;
}

bool is_same_noun(std::string_view one, std::string_view other) {
  return !one.empty() && !other.empty() && one.front() == other.front() && one.find('?') == std::string_view::npos &&
         noun_stem(one) == noun_stem(other);
}

bool is_listed_noun(std::string_view word, std::string_view list) {
  return any_word_of(list, [word](std::string_view each) { return is_same_noun(word, each); });
}

bool is_counter(const Words& words) {
  if (words.size() < 2 || is_listed(words.back(), "id uid uuid guid")) return false;
  const auto is_plural = [](const std::string& word) {
    return is_listed(word, "people staff children") || (word.ends_with('s') && !word.ends_with("ss"));
  };
  constexpr std::string_view kCounts = "count cnt counter total anzahl nb", kNumbers = "n no nr num number numero";
  return is_listed(words.front(), kCounts) || (words.front() == "num" && words.back().ends_with("ing")) ||
         is_listed(words.back(), kCounts) ||
         (is_listed(words.front(), kNumbers) && std::ranges::any_of(words, is_plural)) ||
         (is_listed(words.back(), "num number") && is_plural(words[words.size() - 2]));
}

std::optional<Words> identified_by(std::string_view column) {
  Words words = split_words(column);
  if (words.empty() || is_counter(words)) return std::nullopt;
  if (is_listed(words.back(), kIdWords)) {
    words.pop_back();
    return words;
  }
  if (is_listed(words.front(), kIdWords) && !any_listed(words, "of")) {
    words.erase(words.begin());
    std::erase_if(words, [](const std::string& word) { return is_listed(word, "de du del della di do da d"); });
    return words;
  }
  std::string& last = words.back();
  for (const std::string_view ending : kIdEndings) {
    if (last.size() < ending.size() + 4 || !last.ends_with(ending) || is_listed(last, kOrdinaryWordsInId)) continue;
    last.resize(last.size() - ending.size());
    return words;
  }
  return std::nullopt;
}

std::string Names::take(std::string_view wanted, std::string_view fallback) {
  constexpr std::size_t kStemBytesMax = 58;  // A name has at most 64 bytes, and may need a number.
  Words words = split_words(wanted);
  std::erase(words, "?");
  std::string stem = fmt::format("{}", fmt::join(words, "_"));
  // A name that needs no change stays, so that the import finds its column without --map.
  const bool is_lower = std::ranges::none_of(wanted, [](char c) { return c >= 'A' && c <= 'Z'; });
  if (is_lower && agreement::is_name(wanted)) stem = wanted;
  stem.resize(std::min(stem.size(), kStemBytesMax));
  if (stem.empty()) stem = fallback;
  if (!agreement::is_name(stem) || stem == "subject")
    stem = fmt::format("{}_{}", fallback, stem).substr(0, kStemBytesMax);
  std::string name = stem;
  for (unsigned number = 2; !taken_.insert(name).second; ++number) name = fmt::format("{}_{}", stem, number);
  return name;
}

}  // namespace holdfast::importer::draft
