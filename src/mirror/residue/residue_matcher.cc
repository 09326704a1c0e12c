#include "mirror/residue/residue_matcher.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <set>

namespace holdfast::mirror {
namespace {

constexpr std::size_t kNumberDigitsMin = 7, kNumberDigitsMax = 19, kValueBytesMin = 6;
/// JSON in a JSON string in an array has three levels of escapes.
constexpr int kEscapeLevelsMax = 3;

bool is_digit_byte(char c) { return c >= '0' && c <= '9'; }
bool is_joiner(char c) { return c == '-' || c == '.'; }
bool is_number_punctuation(char c) { return is_joiner(c) || c == ' ' || c == '(' || c == ')' || c == '/'; }
std::uint64_t extend_hash(std::uint64_t hash, char c) { return hash * 257 + static_cast<unsigned char>(c); }

struct FilterSlot {
  std::size_t index;
  std::uint64_t bits;
};

FilterSlot filter_slot(std::uint64_t key, std::size_t size) {
  const std::uint64_t mixed = (key ^ (key >> 32)) * 0x9E3779B97F4A7C15, one = 1;
  return {(mixed >> 32) & (size - 1), (one << (mixed >> 58)) | (one << ((mixed >> 52) & 63))};
}

/// Leading zeros vanish, and with them the usual national and international prefixes.
std::uint64_t value_of_digits(std::string_view digits) {
  std::uint64_t out = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), out);
  return out;
}

/// Where the country calling code (ITU-T E.164) ends in an international number, which may begin with 00.
std::size_t calling_code_end(std::string_view digits) {
  // For each first digit, these second digits complete a code.
  constexpr std::array<std::string_view, 10> kSecond{"",         "",        "07", "0123469", "013456789",
                                                     "12345678", "0123456", "",   "1246",    "0123458"};
  const std::size_t at = digits.starts_with("00") ? 2 : 0;
  if (digits[at] == '1' || digits[at] == '7') return at + 1;
  return at +
         (kSecond[static_cast<std::size_t>(digits[at] - '0')].find(digits[at + 1]) == std::string_view::npos ? 3 : 2);
}

/// The digits of a folded value that is a number, with 00 for a '+' and without an extension. Otherwise it is empty.
std::string digits_of_number(std::string value) {
  if (value.starts_with("tel:")) value.erase(0, 4);
  if (const std::size_t trunk = value.find("(0)"); trunk != std::string::npos) value.erase(trunk, 3);
  const std::size_t extension = std::min({value.find(";ext"), value.find("ext"), value.find('x'), value.size()});
  if (value.find_first_not_of(";ext=. 0123456789", extension) == std::string::npos &&
      is_digit_byte(value.empty() ? ' ' : value.back()))
    value.erase(extension);
  std::string out;
  for (const char c : value) {
    if (is_digit_byte(c)) {
      out += c;
    } else if (c == '+' && out.empty()) {
      out = "00";
    } else if (!is_number_punctuation(c)) {
      return "";
    }
  }
  // The dots of an IPv4 address are significant.
  const bool is_address = std::ranges::count(value, '.') == 3 && !out.starts_with('0');
  return is_address || out.size() > kNumberDigitsMax ? "" : out;
}

bool has_enough_digits(std::string_view digits) {
  return std::to_string(value_of_digits(digits)).size() >= kNumberDigitsMin;
}

bool is_in_longer_address(const std::string& text, std::size_t begin, std::size_t end) {
  const bool extends_left = begin >= 2 && std::string_view("._+-'").find(text[begin - 1]) != std::string_view::npos &&
                            is_word_byte(text[begin - 2]);
  return extends_left || (is_joiner(text[end]) && is_word_byte(text[end + 1]));
}

/// "ida_vossberg" may be the start of another user's name, as in "ida_vossberg_2", or of their address.
ResidueMatcher::Kind kind_of_name(NameStrength strength, const std::string& text, std::size_t begin, std::size_t end) {
  using Kind = ResidueMatcher::Kind;
  if (strength == NameStrength::as_value && trim_to_words(text).size() == end - begin) return Kind::word;
  const bool extends_right = (text[end] == '_' || text[end] == '@') && is_word_byte(text[end + 1]);
  return strength == NameStrength::as_words && !extends_right && !is_in_longer_address(text, begin, end)
             ? Kind::name
             : Kind::possible;
}

bool is_distinctive_folded(const std::string& folded) {
  const auto variety = [](std::string_view text) { return std::set<char>(text.begin(), text.end()).size(); };
  if (const std::string digits = digits_of_number(folded); !digits.empty())
    return has_enough_digits(digits) && variety(digits) > 2 &&
           std::string_view("01234567890").find(digits) == std::string_view::npos;
  const std::string_view text = trim_to_words(folded);
  constexpr std::array<std::string_view, 12> kPlaceholders{
      "anonymous",     "anonymised",     "anonymized",   "redacted",  "undefined", "unavailable",
      "not available", "not applicable", "not provided", "not given", "no email",  "deleted user"};
  const bool is_address = text.find('@') != std::string_view::npos;
  return text.size() >= (is_address ? kValueBytesMin : 8) && variety(text) > 3 &&
         std::ranges::count(kPlaceholders, text) == 0;
}

}  // namespace

bool is_distinctive(std::string_view value) {
  thread_local TextFolder folder;
  return is_distinctive_folded(folder.fold(value));
}

/// Such a user name is searched for as a distinctive value.
static bool is_address_or_number(std::string_view name) {
  const bool is_address = name.find('@', 1) != std::string_view::npos;
  return (is_address || !digits_of_number(std::string(name)).empty()) && is_distinctive(name);
}

bool is_searchable_name(std::string_view name) {
  return is_address_or_number(name) || name_forms(name, true).strength != NameStrength::unsearchable;
}

ResidueMatcher::ResidueMatcher(const std::vector<Identifiers>& people) {
  constexpr std::size_t kKeysPerName = 8;
  std::size_t count = 256;
  for (const Identifiers& each : people)
    count += each.values.size() + kKeysPerName * (each.user_names.size() + each.names.size());
  filter_.resize(std::bit_ceil(count * 2));
  for (std::uint32_t person = 0; person < people.size(); ++person) {
    for (const std::string& value : people[person].values) add_value(value, person);
    for (const std::string& name : people[person].user_names) add_name(name, true, person);
    for (const std::string& name : people[person].names) add_name(name, false, person);
  }
}

void ResidueMatcher::add_value(std::string_view value, std::uint32_t person) {
  const std::string& folded = folder_.fold(value);
  if (!is_distinctive_folded(folded)) return;
  if (const std::string digits = digits_of_number(folded); !digits.empty()) return add_number(digits, person);
  add_text({std::string(trim_to_words(folded)), person, std::nullopt});
}

void ResidueMatcher::add_name(std::string_view name, bool is_user_name, std::uint32_t person) {
  if (is_user_name && is_address_or_number(name)) return add_value(name, person);
  const NameForms forms = name_forms(name, is_user_name);
  for (const std::string& spelling : forms.spellings) {
    add_text({spelling, person, forms.strength});
    text_bytes_min_ = std::min(text_bytes_min_, spelling.size());
  }
}

void ResidueMatcher::add_to_filter(std::uint64_t key) {
  const FilterSlot slot = filter_slot(key, filter_.size());
  filter_[slot.index] |= slot.bits;
}

inline bool ResidueMatcher::passes_filter(std::uint64_t key) const {
  const FilterSlot slot = filter_slot(key, filter_.size());
  return (filter_[slot.index] & slot.bits) == slot.bits;
}

void ResidueMatcher::add_text(TextValue value) {
  const std::string& text = value.text;
  std::uint64_t hash = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    hash = extend_hash(hash, text[i]);
    if (is_word_byte(text[i]) && (i + 1 == text.size() || !is_word_byte(text[i + 1]))) add_to_filter(hash);
  }
  texts_.emplace(hash, std::move(value));
}

void ResidueMatcher::add_number(const std::string& number, std::uint32_t person) {
  const std::size_t split = number.starts_with("00") ? calling_code_end(number) : 0;
  const std::uint64_t country = value_of_digits(number.substr(0, split));
  const std::string national = number.substr(split);
  // Russia and Kazakhstan dial 8 before a national number, and Hungary dials 06.
  const char* const trunk = country == 7 ? "8" : country == 36 ? "06" : "";
  for (const std::string& form : std::set{number, national, trunk + national}) {
    if (!has_enough_digits(form)) continue;
    add_to_filter(value_of_digits(form));
    numbers_.emplace(value_of_digits(form), NumberValue{country, person});
  }
}

std::span<const ResidueMatcher::Match> ResidueMatcher::find(std::string_view text) {
  found_.clear();
  // Each level is searched, because what looks like an escape may be none, as in CORP\nancy@example.org.
  for (int level = 0; text.size() >= text_bytes_min_; ++level) {
    scan(folder_.fold(text));
    if (level == kEscapeLevelsMax || !decode_escapes(text, spare_)) break;
    decoded_.swap(spare_);
    text = decoded_;
  }
  std::ranges::sort(found_);
  const auto is_same_person = [](const Match& one, const Match& other) { return one.person == other.person; };
  found_.erase(std::unique(found_.begin(), found_.end(), is_same_person), found_.end());
  return found_;
}

/// Here and below, the string's final NUL ends the last word.
void ResidueMatcher::scan(const std::string& text) {
  const char* const bytes = text.c_str();
  for (std::size_t at = 0, size = text.size(); at < size; ++at) {
    if (!is_word_byte(bytes[at])) continue;
    const std::size_t begin = at;
    std::uint64_t hash = 0;
    for (; is_word_byte(bytes[at]); ++at) hash = extend_hash(hash, bytes[at]);
    if (passes_filter(hash)) match_text(text, begin);
    if (is_digit_byte(bytes[begin]) && !numbers_.empty()) match_number(text, begin);
  }
}

void ResidueMatcher::match_text(const std::string& text, std::size_t begin) {
  std::uint64_t hash = 0;
  for (std::size_t end = begin; end < text.size();) {
    for (; end < text.size() && !is_word_byte(text[end]); ++end) hash = extend_hash(hash, text[end]);
    for (; is_word_byte(text[end]); ++end) hash = extend_hash(hash, text[end]);
    if (!passes_filter(hash)) return;
    const std::string_view words(text.data() + begin, end - begin);
    for (auto [entry, last] = texts_.equal_range(hash); entry != last; ++entry) {
      const TextValue& value = entry->second;
      if (value.text != words) continue;
      if (value.name) {
        found_.push_back({value.person, kind_of_name(*value.name, text, begin, end)});
      } else if (words.find('@') == std::string_view::npos || !is_in_longer_address(text, begin, end)) {
        found_.push_back({value.person, Kind::value});
      }
    }
  }
}

/// A number neither begins nor ends at a '-' or '.' between digits, or dates and decimals would match.
void ResidueMatcher::match_number(const std::string& text, std::size_t begin) {
  if (begin >= 2 && is_joiner(text[begin - 1]) && is_digit_byte(text[begin - 2])) return;
  if (text[begin] == '0' && text[begin + 1] == '.') return;
  const bool has_plus = begin > 0 && text[begin - 1] == '+';
  std::array<char, kNumberDigitsMax> buffer{};
  std::size_t count = 0;
  for (const char* at = text.c_str() + begin; is_digit_byte(*at);) {
    for (; is_digit_byte(*at); ++at) {
      if (count == buffer.size()) return;
      buffer[count++] = *at;
    }
    if (is_word_byte(*at) && *at != 'x' && !(at[0] == 'e' && at[1] == 'x')) return;  // An extension may follow.
    if (count >= kNumberDigitsMin && !(is_joiner(*at) && is_digit_byte(at[1]))) {
      const std::string_view digits(buffer.data(), count);
      look_up_number(digits, 0);
      // North Americans write their calling code without a '+'.
      if (has_plus || digits.starts_with("00") || (count == 11 && digits[0] == '1')) {
        const std::size_t split = calling_code_end(digits);
        look_up_number(digits.substr(split), value_of_digits(digits.substr(0, split)));
      }
    }
    for (int gap = 0; gap < 3 && is_number_punctuation(*at); ++gap) ++at;
  }
}

void ResidueMatcher::look_up_number(std::string_view digits, std::uint64_t country) {
  const std::uint64_t number = value_of_digits(digits);
  if (!passes_filter(number)) return;
  for (auto [entry, last] = numbers_.equal_range(number); entry != last; ++entry) {
    const NumberValue& value = entry->second;
    if (country == 0 || value.country == 0 || value.country == country) found_.push_back({value.person, Kind::value});
  }
}

}  // namespace holdfast::mirror
