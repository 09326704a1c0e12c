#include "disclosure/search.h"

#include <fmt/format.h>
#include <unicode/brkiter.h>
#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/uscript.h>

#include <algorithm>
#include <memory>
#include <set>

namespace holdfast::disclosure {
namespace {

using SearchKind = agreement::Index::Search;

constexpr std::size_t kIndexedWordsMax = 1000, kPrefixedWordsMax = 64, kSearchedWordsMax = 16, kSearchBytesMax = 1000;
constexpr int kPrefixLengthMax = 20;
constexpr UChar32 kDiaeresis = 0x308, kTatweel = 0x640;
/// Normalising a run of marks takes quadratic time. UAX #15, section 13, has the same bound.
constexpr int kMarksInRowMax = 30;

icu::UnicodeString normalised(const icu::Normalizer2* (*instance)(UErrorCode&), const icu::UnicodeString& text) {
  UErrorCode status = U_ZERO_ERROR;
  const icu::Normalizer2* const form = instance(status);
  HF_ASSERT(U_SUCCESS(status));
  return form->normalize(text, status);
}

icu::UnicodeString with_bounded_marks(const icu::UnicodeString& text) {
  icu::UnicodeString out;
  for (int i = 0, marks = 0; i < text.length(); i = text.moveIndex32(i, 1)) {
    UChar32 c = text.char32At(i);
    // These separate words, but folding drops a zero width space and turns ™ into letters.
    if (c == 0x200b || u_hasBinaryProperty(c, UCHAR_EXTENDED_PICTOGRAPHIC)) c = ' ';
    const bool is_mark = (U_GET_GC_MASK(c) & U_GC_M_MASK) != 0 || u_hasBinaryProperty(c, UCHAR_GRAPHEME_EXTEND) ||
                         u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT);
    marks = is_mark ? marks + 1 : 0;
    if (marks <= kMarksInRowMax) out.append(c);
  }
  return out;
}

/// Characters that people type for each other, but that Unicode's normalisation keeps apart.
constexpr std::pair<std::u16string_view, std::u16string_view> kVariants[] = {
    {u"ł", u"l"},
    {u"ø", u"o"},
    {u"đ", u"d"},
    {u"ħ", u"h"},
    {u"ı", u"i"},
    {u"’‘‛ʼʻʽʹʾʿˈˊˋꞌ\u055a\u05f3", u"'"},  // The last two are the Armenian apostrophe and the Hebrew geresh.
    {u"“”\u05f4", u"\""},                  // gershayim, within Hebrew abbreviations
    {u"\u05f0", u"\u05d5\u05d5"},          // Yiddish double vav
    {u"\u05f1", u"\u05d5\u05d9"},          // Yiddish vav yod
    {u"\u05f2", u"\u05d9\u05d9"},          // Yiddish double yod
    {u"\u0671", u"\u0627"},                // alef wasla: alef
    {u"\u0649\u06cc", u"\u064a"},          // alef maksura and Farsi yeh: yeh
    {u"\u0629\u06d5", u"\u0647"},          // teh marbuta, and the base of heh with yeh above: heh
    {u"\u06a9", u"\u0643"},                // keheh: kaf
};

void append_plain(icu::UnicodeString& text, UChar32 c) {
  if (c >= 0x80 && U_IS_BMP(c)) {
    for (const auto& [variants, plain] : kVariants) {
      if (variants.find(static_cast<char16_t>(c)) == std::u16string_view::npos) continue;
      for (const char16_t each : plain) text.append(each);
      return;
    }
  }
  text.append(c);
}

/// In other scripts, a mark makes another letter.
bool has_optional_marks(UChar32 c) {
  return uscript_hasScript(c, USCRIPT_LATIN) || uscript_hasScript(c, USCRIPT_GREEK) ||
         uscript_hasScript(c, USCRIPT_ARABIC) || uscript_hasScript(c, USCRIPT_HEBREW);
}

/// NFKC splits these Thai and Lao characters, but ICU's dictionaries spell words with the whole ones.
struct SplitCharacter {
  char16_t first, second, whole;
};
constexpr SplitCharacter kSplitCharacters[] = {
    {0xe4d, 0xe32, 0xe33},  // Thai sara am
    {0xecd, 0xeb2, 0xeb3},  // Lao am
    {0xeab, 0xe99, 0xedc},  // Lao ho no
    {0xeab, 0xea1, 0xedd},  // Lao ho mo
};

bool is_tone_mark(char16_t c) { return (c >= 0xe48 && c <= 0xe4b) || (c >= 0xec8 && c <= 0xecb); }

/// Joins the split characters, and drops the tatweel, which only stretches an Arabic word.
icu::UnicodeString in_dictionary_spelling(const icu::UnicodeString& text) {
  icu::UnicodeString out;
  for (int i = 0; i < text.length(); ++i) {
    char16_t c = text[i];
    for (const auto& [first, second, whole] : kSplitCharacters) {
      if (c != second) continue;
      // Somebody who types am as two characters may put the tone mark between them.
      const int at = out.length() - (is_tone_mark(text[i - 1]) && u_charType(first) == U_NON_SPACING_MARK ? 2 : 1);
      if (at < 0 || out[at] != first) continue;
      out.remove(at, 1);
      c = whole;
    }
    if (c != kTatweel) out.append(c);
  }
  return out;
}

/// Without case, width, optional marks and variant spellings.
icu::UnicodeString folded_for_search(std::string_view utf8) {
  auto text = icu::UnicodeString::fromUTF8({utf8.data(), static_cast<std::int32_t>(utf8.size())});
  if (static_cast<std::size_t>(text.length()) == utf8.size()) {
    text.foldCase();
  } else {
    const icu::UnicodeString decomposed =
        normalised(icu::Normalizer2::getNFDInstance,
                   normalised(icu::Normalizer2::getNFKCCasefoldInstance, with_bounded_marks(text)));
    text.remove();
    bool drops_accents = false;
    for (int i = 0; i < decomposed.length(); i = decomposed.moveIndex32(i, 1)) {
      const UChar32 c = decomposed.char32At(i);
      if (drops_accents && u_charType(c) == U_NON_SPACING_MARK) continue;
      if (c == kDiaeresis && text.endsWith(u"е", 1)) continue;  // Russian is mostly typed with е for ё.
      drops_accents = has_optional_marks(c);
      append_plain(text, c);
    }
    text = in_dictionary_spelling(normalised(icu::Normalizer2::getNFCInstance, text));
  }
  // ICU 72 keeps these within a word, so "anna" would find neither "@anna" nor "Anna's".
  return text.findAndReplace(u'@', u' ').findAndReplace(u'\'', u' ');
}

struct WordSpan {
  int begin = 0, end = 0;
  int run_end = 0;  ///< of the words that follow without a separator, as in Chinese
};

std::vector<WordSpan> find_words(const icu::UnicodeString& text) {
  static const icu::UnicodeString nothing;
  UErrorCode status = U_ZERO_ERROR;
  thread_local const std::unique_ptr<icu::BreakIterator> breaks(
      icu::BreakIterator::createWordInstance(icu::Locale::getRoot(), status));
  HF_ASSERT(breaks);
  breaks->setText(text);
  std::vector<WordSpan> out;
  for (int begin = breaks->first(), end = 0; (end = breaks->next()) != icu::BreakIterator::DONE; begin = end) {
    if (breaks->getRuleStatus() >= UBRK_WORD_NONE_LIMIT || u_isalnum(text.char32At(begin)))
      out.push_back({begin, end, end});
  }
  breaks->setText(nothing);
  for (std::size_t i = out.size(); i-- > 1;) {
    if (out[i - 1].end == out[i].begin) out[i - 1].run_end = out[i].run_end;
  }
  return out;
}

std::string utf8_between(const icu::UnicodeString& text, int begin, int end) {
  std::string out;
  text.tempSubStringBetween(begin, end).toUTF8String(out);
  return out;
}

/// The first `most` different ones.
std::vector<std::string> distinct_words(const icu::UnicodeString& text, std::size_t most) {
  std::set<std::string> out;
  for (const WordSpan& word : find_words(text)) {
    if (out.size() < most) out.insert(utf8_between(text, word.begin, word.end));
  }
  return {out.begin(), out.end()};
}

/// A prefix continues into the adjoining words, because a dictionary splits a half-typed name differently.
int longest_prefix_end(const icu::UnicodeString& text, const WordSpan& word) {
  return std::min(word.run_end, text.moveIndex32(word.begin, kPrefixLengthMax));
}

/// Empty unless one of them is long enough.
std::vector<std::string> searched_prefixes(const icu::UnicodeString& text) {
  std::set<std::string> out;
  bool is_long_enough = false;
  int done = 0;
  for (const WordSpan& word : find_words(text)) {
    if (word.begin < std::exchange(done, word.run_end)) continue;
    out.insert(utf8_between(text, word.begin, longest_prefix_end(text, word)));
    is_long_enough = is_long_enough || text.moveIndex32(word.begin, 1) < word.run_end ||
                     u_getIntPropertyValue(text.char32At(word.begin), UCHAR_EAST_ASIAN_WIDTH) == U_EA_WIDE;
  }
  if (!is_long_enough) out.clear();
  return {out.begin(), out.end()};
}

}  // namespace

std::string search_version() {
  UVersionInfo version;
  u_getVersion(version);
  return fmt::format("search 3, ICU {}", fmt::join(version, "."));
}

std::vector<std::string> indexed_terms(SearchKind kind, std::string_view text) {
  const icu::UnicodeString folded = folded_for_search(text);
  if (kind == SearchKind::words) return distinct_words(folded, kIndexedWordsMax);
  std::vector<WordSpan> words = find_words(folded);
  words.resize(std::min(words.size(), kPrefixedWordsMax));
  std::vector<std::string> out;
  for (const WordSpan& word : words) {
    for (int end = longest_prefix_end(folded, word); end > word.begin; end = folded.moveIndex32(end, -1))
      out.push_back(utf8_between(folded, word.begin, end));
  }
  return out;
}

Result<void> check_word_count(SearchKind kind, std::string_view text) {
  const bool is_of_words = kind == SearchKind::words;
  const std::size_t most = is_of_words ? kIndexedWordsMax : kPrefixedWordsMax;
  if (2 * text.size() <= most) return {};  // Even a ligature has fewer than two words per byte.
  const icu::UnicodeString folded = folded_for_search(text);
  if ((is_of_words ? distinct_words(folded, most + 1).size() : find_words(folded).size()) <= most) return {};
  return fail(Code::invalid, "record.words.many", "",
              fmt::format("this field has a search index, so it can have at most {} {}words; shorten the text, or "
                          "index a field with an excerpt",
                          most, is_of_words ? "different " : ""));
}

Result<std::vector<std::string>> searched_terms(SearchKind kind, std::string_view text) {
  std::vector<std::string> out;
  if (text.size() <= kSearchBytesMax) {
    const icu::UnicodeString folded = folded_for_search(text);
    out = kind == SearchKind::words ? distinct_words(folded, kSearchedWordsMax + 1) : searched_prefixes(folded);
  }
  if (text.size() > kSearchBytesMax || out.size() > kSearchedWordsMax) {
    return fail(Code::invalid, "query.large", "search",
                fmt::format("a search can have at most {} words and {} bytes", kSearchedWordsMax, kSearchBytesMax));
  }
  if (!out.empty()) return out;
  return fail(Code::invalid, "query.search.short", "search",
              fmt::format("a search needs a word{}; punctuation and emoji are not words",
                          kind == SearchKind::words ? "" : " of two or more characters"));
}

}  // namespace holdfast::disclosure
