#include "disclosure/lookup.h"

#include <utility>

#include "disclosure/lookup_text.h"
#include "disclosure/phone.h"
#include "disclosure/unicode.h"

namespace holdfast::disclosure {
namespace {

/// Raise this when lookup_key gives another result for any text, and keep the old keys available as lookup_v1.h does.
constexpr std::string_view kLookupRulesVersion = "2";

/// Removes the dot that lowercasing leaves on the i of a Turkish İ, and that Lithuanian adds below an accent
/// (Unicode's SpecialCasing.txt). The result is in NFD.
std::string without_soft_dots(std::string_view lowercase) {
  const std::string text = replace_all(to_nfd(lowercase), "i\u0307", "i");
  return replace_all(replace_all(text, "j\u0307", "j"), "i\u0328\u0307", "i\u0328");
}

/// The local part is mapped by width, lowercase and NFC, as user names are in RFC 8265, section 3.3. Case folding or
/// NFKC would join mailboxes that a mail server can keep apart, such as "maße" and "masse".
std::string comparable_email(std::string_view text) {
  if (!is_email(folded_words(text))) return {};
  const std::string address = fold_width(text, true);
  const std::size_t at = address.rfind('@');
  if (at == std::string::npos) return {};
  const std::string local = to_lower(trimmed(fold_width(address.substr(0, at), false)));
  const std::string domain = normal_domain(trimmed(std::string_view(address).substr(at + 1)));
  const std::string out = to_nfc(without_soft_dots(replace_all(local, "ς", "σ"))) + "@" + std::string(trimmed(domain));
  return is_email(out) ? out : std::string();
}

/// In Turkish and Azeri, I is the capital of ı, and İ of i.
std::string turkic_form(std::string_view name) {
  const std::string composed = fold_width(name, false);
  return without_soft_dots(folded_words(replace_all(composed, "I", "ı")));
}

thread_local PhoneScope::Forms* phone_forms = nullptr;

std::string comparable_phone(std::string_view text, const std::string& country) {
  const auto parse = [&] { return dialled_phone(folded_words(text), country); };
  if (phone_forms == nullptr) return parse();
  const auto [known, is_new] = phone_forms->try_emplace((country + ":").append(text));
  if (is_new) known->second = parse();
  return known->second;
}

}  // namespace

PhoneScope::PhoneScope(Forms& forms) : outer_(std::exchange(phone_forms, &forms)) {}
PhoneScope::~PhoneScope() { phone_forms = outer_; }

std::string comparable_as(const agreement::FindBy& by, std::string_view text) {
  switch (by.as) {
    case agreement::FindBy::As::email:
      return comparable_email(text);
    case agreement::FindBy::As::phone:
      return comparable_phone(text, by.country);
    case agreement::FindBy::As::exact:
      return trimmed(text).empty() ? std::string() : std::string(text);
    case agreement::FindBy::As::name:
      break;
  }
  return folded_words(text);
}

bool is_case_variant(const agreement::FindBy& by, std::string_view a, std::string_view b) {
  if (by.as != agreement::FindBy::As::name) return false;
  const std::string first = without_soft_dots(folded_words(a)), second = without_soft_dots(folded_words(b));
  if (first == second || turkic_form(a) == turkic_form(b)) return true;
  const bool capitals = !has_lowercase(a) || !has_lowercase(b);
  return capitals && without_greek_accents(first) == without_greek_accents(second);
}

std::string lookup_key(const agreement::FindBy& by, std::string_view text) {
  const std::string form = comparable_as(by, text);
  if (by.as != agreement::FindBy::As::name) return form;
  return without_greek_accents(without_soft_dots(replace_all(form, "ı", "i")));
}

std::string lookup_version(const agreement::FindBy& by) {
  const std::string text_rules = std::string(kLookupRulesVersion) + " unicode " + unicode_version();
  switch (by.as) {
    case agreement::FindBy::As::email:
      return text_rules + " idna " + idna_version();
    case agreement::FindBy::As::phone:
      return text_rules + " phone " + phone_metadata_version();
    case agreement::FindBy::As::exact:
      return "1";
    case agreement::FindBy::As::name:
      break;
  }
  return text_rules;
}

Result<void> check_findable(const agreement::FindBy& by, std::string_view text) {
  if (!comparable_as(by, text).empty()) return {};
  std::string what = "a text that is not blank";
  if (by.as == agreement::FindBy::As::email) what = "an e-mail address";
  if (by.as == agreement::FindBy::As::phone) {
    what = "a telephone number, either national for " + by.country + " or with + and a country code";
  }
  return fail(Code::invalid, "find.value", "", "expected " + what + ", because this field is used to find people");
}

}  // namespace holdfast::disclosure
