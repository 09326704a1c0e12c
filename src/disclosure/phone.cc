#include "disclosure/phone.h"

// Debian's Abseil includes <ciso646>, which warns since C++20.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wcpp"
#include <phonenumbers/phonenumberutil.h>
#pragma GCC diagnostic pop
#include <utf8proc.h>

#include <algorithm>
#include <optional>

#include "base/hash.h"

// The library reports no version. It exports its metadata, but does not install the header (phonenumbers/metadata.h).
namespace i18n::phonenumbers {
int metadata_size();
const void* metadata_get();
}  // namespace i18n::phonenumbers

namespace holdfast::disclosure {
namespace {

using i18n::phonenumbers::PhoneNumber;
using i18n::phonenumbers::PhoneNumberUtil;

constexpr std::size_t kBytesMax = 250;  // as many as the library looks at
constexpr std::size_t kDigitsMax = 15;  // with the country's code (ITU-T E.164, section 6.1)
/// A national number of this length is taken as whole, whatever the metadata says.
constexpr std::size_t kDigitsOfWholeNumber = 8;
constexpr auto npos = std::string_view::npos;

const PhoneNumberUtil& phones() { return *PhoneNumberUtil::GetInstance(); }

/// For each byte of `text`: 'd' in a digit, 'l' in a letter or mark, else ' '.
std::string classes_of(std::string_view text) {
  constexpr utf8proc_int32_t kProlongedSound = 0x30FC;  // a letter, which Japanese input methods type for a hyphen
  std::string out;
  while (out.size() < text.size()) {
    utf8proc_int32_t point = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data() + out.size()),
                                       static_cast<utf8proc_ssize_t>(text.size() - out.size()), &point);
    if (size <= 0) return std::string(text.size(), ' ');
    const char* const category = utf8proc_category_string(point);
    const bool letter = (category[0] == 'L' || category[0] == 'M') && point != kProlongedSound;
    out.append(static_cast<std::size_t>(size), letter ? 'l' : std::string_view(category) == "Nd" ? 'd' : ' ');
  }
  return out;
}

std::optional<PhoneNumber> parse(std::string_view text, const std::string& country) {
  PhoneNumber number;
  if (phones().Parse(std::string(text), country, &number) != PhoneNumberUtil::NO_PARSING_ERROR) return std::nullopt;
  return number;
}

std::string formatted(const PhoneNumber& number) {
  std::string out;
  phones().Format(number, PhoneNumberUtil::E164, &out);
  return number.extension().empty() ? out : out + "x" + number.extension();
}

std::size_t national_digits(const PhoneNumber& number) {
  std::string digits;
  phones().GetNationalSignificantNumber(number, &digits);
  return digits.size();
}

/// Countries change the length of their numbers, so a length that the metadata does not know is no reason to refuse.
/// The exception is the North American plan, whose ten digits are fixed.
bool is_plausible(const PhoneNumber& number) {
  const auto verdict = phones().IsPossibleNumberWithReason(number);
  if (verdict == PhoneNumberUtil::IS_POSSIBLE) return true;
  if (number.country_code() == 1 || verdict == PhoneNumberUtil::IS_POSSIBLE_LOCAL_ONLY ||
      verdict == PhoneNumberUtil::INVALID_COUNTRY_CODE) {
    return false;
  }
  const std::size_t digits = national_digits(number);
  if (verdict == PhoneNumberUtil::TOO_SHORT && digits < kDigitsOfWholeNumber) return false;
  return digits + std::to_string(number.country_code()).size() <= kDigitsMax;
}

/// A text that ends in a digit. Its letters may only introduce an extension or a parameter of a tel URI (RFC 3966), or
/// stand for a carrier's code, as in Brazil's "0xx11".
std::optional<PhoneNumber> parse_digits(std::string_view text, const std::string& country) {
  auto number = parse(text, country);
  if (!number || !is_plausible(*number)) return std::nullopt;
  const std::string classes = classes_of(text);
  const std::size_t letter = classes.find('l');
  if (letter == npos || text.substr(letter - 1).starts_with(";phone-context=")) return number;
  if (text.substr(letter - 1).starts_with("0xx") && classes.find('l', letter + 2) == npos) return number;
  const auto head = parse(text.substr(0, letter), country);
  return head && head->national_number() == number->national_number() ? number : std::nullopt;
}

/// The number in a text that starts with it, and may end in a label: "0171 3920012 (mobil)".
std::optional<PhoneNumber> parse_labelled(std::string_view text, const std::string& country) {
  const std::string classes = classes_of(text);
  const std::size_t end = classes.rfind('d') + 1, label = classes.find('l', end);
  if (label == npos) return parse_digits(text, country);
  auto number = parse_digits(text.substr(0, end), country);
  if (!number) return std::nullopt;
  const std::string_view gap = text.substr(end, label - end);
  if (gap.find_first_of("([") != npos) return number;
  // Without brackets the word may be the rest of the number, or the whole text a user name.
  const bool whole = phones().IsValidNumber(*number) || national_digits(*number) > kDigitsOfWholeNumber;
  return whole && gap.find_first_of(" ,;/") != npos ? number : std::nullopt;
}

}  // namespace

std::string dialled_phone(std::string_view text, const std::string& country) {
  if (text.size() > kBytesMax || text.find('@') != npos) return {};
  const std::string classes = classes_of(text);
  const std::size_t start = std::min(classes.find('d'), text.find('+'));
  if (start == npos) return {};
  if (const std::size_t letter = classes.rfind('l', start); letter != npos) {
    // A label is set off from the number; the digits of a user name are not.
    const std::string_view label = text.substr(0, letter + 1), gap = text.substr(letter + 1, start - letter - 1);
    if (gap.find_first_of(" :()") == npos && label != "tel") return {};
  }
  text.remove_prefix(start);
  if (const auto number = parse_labelled(text, country)) return formatted(*number);
  const auto spelled = parse(text, country);  // 1-800-FLOWERS
  return spelled && phones().GetNumberType(*spelled) == PhoneNumberUtil::TOLL_FREE ? formatted(*spelled) : "";
}

std::string dialled_phone_v1(std::string_view text, const std::string& country) {
  const auto number = text.size() > kBytesMax ? std::nullopt : parse(text, country);
  return number && phones().IsPossibleNumberWithReason(*number) == PhoneNumberUtil::IS_POSSIBLE ? formatted(*number)
                                                                                                : "";
}

std::string phone_metadata_version() {
  const ByteView metadata(static_cast<const char*>(i18n::phonenumbers::metadata_get()),
                          static_cast<std::size_t>(i18n::phonenumbers::metadata_size()));
  return to_hex(sha256(metadata).view());
}

}  // namespace holdfast::disclosure
