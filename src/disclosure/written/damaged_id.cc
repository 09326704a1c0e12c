#include "disclosure/written/damaged_id.h"

#include <algorithm>

#include "base/bytes.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"
#include "disclosure/written/values.h"

namespace holdfast::written {
namespace {

constexpr std::string_view kByApostrophe = "an apostrophe", kByQuotes = "quotation marks",
                           kByFormula = "a spreadsheet's =\"...\"", kByBrackets = "brackets",
                           kByPunctuation = "punctuation", kByInvisible = "spaces or invisible characters",
                           kByNumber = "the format of a number", kByZeros = "leading zeros", kByCase = "letter case",
                           kByNotation = "a program's notation", kByMarkdown = "Markdown";

/// What stands around an id.
struct Wrapper {
  std::string_view before, after, difference;
  enum class Held { often, rarely, never } held;  ///< how often an import or a program deposits an id with it
};
using Held = Wrapper::Held;
constexpr Wrapper kWrappers[] = {
    {"=\"", "\"", kByFormula, Held::often},
    {"ObjectId(", ")", kByNotation, Held::never},
    {"UUID(", ")", kByNotation, Held::never},
    {"b'", "'", kByNotation, Held::rarely},
    {"b\"", "\"", kByNotation, Held::never},
    {"u'", "'", kByNotation, Held::never},
    {"**", "**", kByMarkdown, Held::never},
    {"__", "__", kByMarkdown, Held::never},
    {"*", "*", kByMarkdown, Held::never},
    {"'", "'", kByQuotes, Held::rarely},
    {"\"", "\"", kByQuotes, Held::rarely},
    {"\u201C", "\u201D", kByQuotes, Held::rarely},
    {"\u2018", "\u2019", kByQuotes, Held::never},
    {"\u201E", "\u201C", kByQuotes, Held::never},
    {"\u201D", "\u201D", kByQuotes, Held::never},
    {"\u00AB", "\u00BB", kByQuotes, Held::never},
    {"`", "`", kByQuotes, Held::never},
    {"'", "", kByApostrophe, Held::often},
    {"\u2019", "", kByApostrophe, Held::rarely},
    {"\u2018", "", kByApostrophe, Held::never},
    {"`", "", kByApostrophe, Held::never},
    {"\u00B4", "", kByApostrophe, Held::never},
    {"", "'", kByApostrophe, Held::never},
    {"\"", "", kByQuotes, Held::never},
    {"", "\"", kByQuotes, Held::never},
    {"=", "", kByFormula, Held::never},
    {"{", "}", kByBrackets, Held::rarely},
    {"<", ">", kByBrackets, Held::never},
    {"[", "]", kByBrackets, Held::never},
    {"(", ")", kByBrackets, Held::never},
    {"|", "|", kByPunctuation, Held::never},
    {"", ",", kByPunctuation, Held::rarely},
    {"", ";", kByPunctuation, Held::never},
    {"", ".", kByPunctuation, Held::never},
    {"#", "", kByPunctuation, Held::never},
    {"- ", "", kByPunctuation, Held::never},
    {"* ", "", kByPunctuation, Held::never},
    {"\u2022", "", kByPunctuation, Held::never},
    {"mailto:", "", "a mailto: prefix", Held::never},
    {"\uFEFF", "", kByInvisible, Held::often},
    {"\t", "", kByInvisible, Held::rarely},
    {"", "\t", kByInvisible, Held::rarely},
    {"", "\r", kByInvisible, Held::rarely},
    {"", "\n", kByInvisible, Held::rarely},
    {"\u00A0", "", kByInvisible, Held::rarely},
    {"", "\u00A0", kByInvisible, Held::rarely},
    {"\u200B", "", kByInvisible, Held::rarely},
    {"", "\u200B", kByInvisible, Held::rarely},
    {"\u200E", "", kByInvisible, Held::rarely},
    {"", "\u200E", kByInvisible, Held::rarely},
    {"\u200F", "", kByInvisible, Held::rarely},
    {"\u202A", "\u202C", kByInvisible, Held::rarely},
    {"\u202D", "\u202C", kByInvisible, Held::rarely},
    {"\u2066", "\u2069", kByInvisible, Held::rarely},
    {"\u2068", "\u2069", kByInvisible, Held::rarely},
    {"", "\u202C", kByInvisible, Held::rarely},
};

bool consists_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}
constexpr std::string_view kDecimalDigits = "0123456789", kHexDigits = "0123456789abcdefABCDEF";

/// Collects variants, and follows the id as one kind of damage after the other is undone.
class Variants {
 public:
  explicit Variants(std::string_view id) : given_(id), core_(id) {}
  const std::string& core() const { return core_; }

  void add(std::string id, std::string_view difference, bool is_part = false) {
    const auto same = [&id](const IdVariant& each) { return each.id == id; };
    if (id.empty() || id == given_ || all_.size() == kIdVariantsMax) return;
    if (std::none_of(all_.begin(), all_.end(), same)) all_.push_back({std::move(id), difference, is_part});
  }
  /// Adds `id`, and derives later variants from it.
  void undo(std::string id, std::string_view difference) {
    if (id.empty() || id == core_) return;
    core_ = id;
    add(std::move(id), difference);
  }
  std::vector<IdVariant> take() { return std::move(all_); }

 private:
  std::string_view given_;
  std::string core_;
  std::vector<IdVariant> all_;
};

void undo_wrappers(Variants& out) {
  constexpr int kLayersMax = 4;
  for (int layer = 0; layer < kLayersMax; ++layer) {
    out.undo(disclosure::to_nfc(disclosure::trim_invisible(out.core())), kByInvisible);
    const std::string id = out.core();
    const auto found = std::find_if(std::begin(kWrappers), std::end(kWrappers), [&id](const Wrapper& each) {
      return id.size() > each.before.size() + each.after.size() && id.starts_with(each.before) &&
             id.ends_with(each.after);
    });
    if (found == std::end(kWrappers)) return;
    out.undo(id.substr(found->before.size(), id.size() - found->before.size() - found->after.size()),
             found->difference);
  }
}

/// 6400123.0, 6,400,123 and 6'400'123.
void undo_number_format(Variants& out) {
  std::string id = out.core();
  std::replace(id.begin(), id.end(), '\'', ',');
  const std::size_t point = id.find_last_of(".,");
  if (point == std::string::npos) return;
  if (!has_thousands(id) && consists_of(id.substr(point + 1), "0")) id.resize(point);
  if (has_thousands(id)) std::erase_if(id, [](char c) { return c == '.' || c == ','; });
  if (consists_of(id, kDecimalDigits)) out.undo(std::move(id), kByNumber);
}

std::string with_each_replaced(std::string id, std::initializer_list<std::string_view> signs, std::string_view by) {
  for (const std::string_view sign : signs) {
    for (std::size_t at = id.find(sign); at != std::string::npos; at = id.find(sign, at + by.size())) {
      id.replace(at, sign.size(), by);
    }
  }
  return id;
}

/// Word processors replace hyphens and apostrophes.
void undo_typography(Variants& out) {
  out.undo(with_each_replaced(out.core(), {"\u2010", "\u2011", "\u2013", "\u2014", "\u2212"}, "-"), kByPunctuation);
  out.undo(with_each_replaced(out.core(), {"\u2019", "\u2018", "\u02BC", "\u00B4"}, "'"), kByApostrophe);
  out.add(with_each_replaced(out.core(), {"'"}, "\u2019"), kByApostrophe);
}

/// An id that was copied from a URL has %40 for @ (RFC 3986, section 2.1).
void undo_percent_encoding(Variants& out) {
  const std::string_view given = out.core();
  std::string id;
  for (std::size_t i = 0; i < given.size(); ++i) {
    const auto byte = given[i] == '%' && i + 2 < given.size() ? from_hex(given.substr(i + 1, 2)) : std::nullopt;
    id += byte ? byte->front() : given[i];
    if (byte) i += 2;
  }
  if (is_utf8(id)) out.undo(std::move(id), "the percent-encoding of a URL");
}

/// Markdown, JSON and shells put a backslash before punctuation.
void undo_backslashes(Variants& out) {
  const std::string_view given = out.core();
  std::string id;
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (given[i] == '\\' && is_mark(given.substr(i + 1, 1))) ++i;
    id += given[i];
  }
  out.undo(std::move(id), "backslashes");
}

/// Adds Ann.lee@x.org, Ann.Lee@x.org and Ann.Lee@X.Org.
void add_capitalised(Variants& out) {
  const std::string lower = disclosure::to_lower(out.core());
  for (const std::size_t end : {std::size_t{1}, lower.find('@'), lower.size()}) {
    std::string id = lower;
    for (std::size_t i = 0; i < std::min(end, id.size()); ++i) {
      const bool begins_word = i == 0 || id[i - 1] == ' ' || is_mark(std::string_view(lower).substr(i - 1, 1));
      if (begins_word && id[i] >= 'a' && id[i] <= 'z') id[i] = static_cast<char>(id[i] - 'a' + 'A');
    }
    out.add(std::move(id), kByCase);
  }
}

void add_letter_cases(Variants& out, const std::string& id, std::string_view difference) {
  std::string upper = id;
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  out.add(disclosure::fold_case(id), difference);
  out.add(std::move(upper), difference);
}

/// A UUID in either case, with and without hyphens.
void add_uuid_spellings(Variants& out, bool thorough) {
  std::string id = out.core();
  std::erase(id, '-');
  if (id.size() != 32 || !consists_of(id, kHexDigits)) return;
  add_letter_cases(out, out.core(), kByCase);
  if (!thorough) return;
  if (id == out.core()) {
    for (const std::size_t at : {20u, 16u, 12u, 8u}) id.insert(at, 1, '-');
  }
  add_letter_cases(out, id, "the hyphens of a UUID");
}

void add_leading_zeros(Variants& out) {
  constexpr std::size_t kWidthMax = 20;
  if (!consists_of(out.core(), kDecimalDigits)) return;
  std::string id = out.core().substr(std::min(out.core().find_first_not_of('0'), out.core().size() - 1));
  out.add("+" + out.core(), "a plus sign");  // a spreadsheet drops it from a telephone number
  for (; id.size() <= kWidthMax; id.insert(0, 1, '0')) out.add(id, kByZeros);
}

/// Mail programs, tables and URLs put text around an id: `Ann Lee <ann@x.org>`, `<td>e23</td>`, `?id=e23`.
void add_words(Variants& out, std::string_view text) {
  constexpr std::string_view kBreaks = " \t,;:|/?&=<>()[]{}\"";
  constexpr int kWordsMax = 12;
  for (int words = 0; words < kWordsMax; ++words) {
    text.remove_prefix(std::min(text.find_first_not_of(kBreaks), text.size()));
    const std::string_view word = text.substr(0, text.find_first_of(kBreaks));
    out.add(std::string(word), "more text around the id", true);
    text.remove_prefix(word.size());
  }
}

Variants undone(std::string_view id) {
  Variants out(id);
  undo_wrappers(out);
  return out;
}

}  // namespace

std::vector<IdVariant> id_variants(std::string_view id, bool thorough) {
  Variants out = undone(id);
  if (thorough) {
    const std::string unwrapped = out.core();
    // A copied telephone number has direction marks around it, and keeps the spaces that the next step removes.
    for (const Wrapper& each : kWrappers) {
      if (each.difference == kByInvisible && each.before.size() + each.after.size() >= 3 &&
          unwrapped.find(' ') != std::string::npos)
        out.add(std::string(each.before).append(unwrapped).append(each.after), kByInvisible);
    }
    out.undo(disclosure::without_invisible(unwrapped), kByInvisible);
    out.add(unwrapped.substr(0, unwrapped.find_first_of(" ,;\t|")), "more text after the id", true);
    out.add(unwrapped.substr(unwrapped.rfind(' ') + 1), "more text before the id", true);
    add_words(out, id);
    undo_percent_encoding(out);
    undo_backslashes(out);
    undo_typography(out);
  }
  undo_number_format(out);
  add_uuid_spellings(out, thorough);
  if (consists_of(out.core(), kDecimalDigits)) out.add(out.core() + ".0", kByNumber);
  for (const Wrapper& each : kWrappers) {
    if (each.held == Held::never || (each.held == Held::rarely && !thorough)) continue;
    out.add(std::string(each.before).append(out.core()).append(each.after), each.difference);
  }
  if (thorough) {
    add_letter_cases(out, out.core(), kByCase);
    add_capitalised(out);
    out.add(disclosure::fold_compatible(out.core()), "the width or shape of characters");
    add_leading_zeros(out);
    add_letter_cases(out, std::string(id), kByCase);  // what looked like damage may belong to the id
  }
  return out.take();
}

std::optional<std::string_view> lossy_damage(std::string_view given) {
  const std::string id = undone(given).core();
  std::string capital = id;
  std::replace(capital.begin(), capital.end(), 'e', 'E');  // pandas writes 6.40012e+06
  if (is_spreadsheet_damage(capital)) return "is a number with an exponent, which has lost digits";
  const std::size_t point = id.find('.');
  constexpr std::size_t kDoubleDigits = 15;
  if (point != std::string::npos && point > kDoubleDigits && id.substr(point) == ".0" &&
      consists_of(id.substr(0, point), kDecimalDigits)) {
    return "is a long floating-point number, which may have lost digits";
  }
  if (is_formula_error(given) || given == "#N/A") return "is a spreadsheet's error message";
  if (is_day_of_spreadsheet(id)) return "looks like a value that a spreadsheet converted to a date";
  // Saving in a code page turns each letter that the page lacks into a question mark.
  const bool replaced = id.find('?') != std::string::npos && id.find_first_of("/=") == std::string::npos;
  if (replaced || is_misread_text(id)) return "has letters that were garbled by a wrong encoding";
  if (std::any_of(id.begin(), id.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; })) {
    return "has a control character, which a backslash in quotes can cause";
  }
  return std::nullopt;
}

}  // namespace holdfast::written
