#include "importer/draft/value_shapes.h"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>

#include "base/address.h"
#include "disclosure/unicode.h"
#include "disclosure/written/times.h"

namespace holdfast::importer::draft {
namespace {

using written::is_digit;

/// The prefixes of crypt(5), of the PHC string format, and of Django, Werkzeug, LDAP and PostgreSQL.
bool is_password_hash(std::string_view value) {
  static constexpr std::array<std::string_view, 19> kPrefixes{
      "$2a$",    "$2b$",    "$2y$",    "$1$",     "$5$",     "$6$",     "$y$",     "$P$",   "$argon2",   "$scrypt$",
      "$pbkdf2", "pbkdf2_", "pbkdf2:", "argon2$", "bcrypt_", "scrypt:", "scrypt$", "{SSHA", "SCRAM-SHA-"};
  return value.size() >= 20 && value.find(' ') == std::string_view::npos &&
         std::ranges::any_of(kPrefixes, [value](std::string_view prefix) { return value.starts_with(prefix); });
}

/// A JSON Web Token (RFC 7519), or a private key in PEM (RFC 7468).
bool is_token(std::string_view value) {
  if (value.starts_with("-----BEGIN ")) return value.find("PRIVATE KEY-----") != std::string_view::npos;
  return value.starts_with("eyJ") && value.find('.') != std::string_view::npos &&
         value.find(' ') == std::string_view::npos;
}

bool is_email(std::string_view value) {
  const std::size_t at = value.find('@');
  return at != std::string_view::npos && at > 0 && at == value.rfind('@') &&
         value.find('.', at) != std::string_view::npos && value.find_first_of(" /:\n") == std::string_view::npos;
}

/// ISO 13616: with its first four characters moved to the end, and letters as 10 to 35, it leaves 1 modulo 97.
bool is_iban(std::string_view value) {
  std::string text(value);
  std::erase(text, ' ');
  if (text.size() < 15 || text.size() > 34 || is_digit(text[0]) || is_digit(text[1])) return false;
  text = text.substr(4) + text.substr(0, 4);
  int rest = 0;
  for (const char c : text) {
    if (!is_digit(c) && (c < 'A' || c > 'Z')) return false;
    rest = (is_digit(c) ? rest * 10 + (c - '0') : rest * 100 + (c - 'A' + 10)) % 97;
  }
  return rest == 1;
}

bool is_international_number(std::string_view value) {
  const auto digits = std::ranges::count_if(value, is_digit);
  return value.starts_with('+') && digits >= 8 && digits <= 15 &&
         value.find_first_not_of("0123456789 ()-/", 1) == std::string_view::npos;
}

ValueShape shape_of_value(std::string_view value) {
  if (is_password_hash(value)) return ValueShape::password_hash;
  if (is_token(value)) return ValueShape::token;
  if (is_email(value)) return ValueShape::email;
  if (IpAddress::parse(value)) return ValueShape::ip_address;
  if (is_iban(value)) return ValueShape::iban;
  return is_international_number(value) ? ValueShape::phone_number : ValueShape::unknown;
}

}  // namespace

ValueShape shape_of_values(std::span<const std::string> values) {
  constexpr std::size_t kValuesMax = 1000;
  std::map<ValueShape, std::size_t> counts;
  std::size_t all = 0;
  for (const std::string& each : values) {
    const std::string_view value = disclosure::trimmed(each);
    if (value.empty()) continue;
    const ValueShape shape = shape_of_value(value);
    if (shape == ValueShape::password_hash || shape == ValueShape::token) return shape;
    ++counts[shape];
    if (++all == kValuesMax) break;
  }
  for (const auto& [shape, count] : counts) {
    if (10 * count >= 9 * all) return shape;
  }
  return ValueShape::unknown;
}

}  // namespace holdfast::importer::draft
