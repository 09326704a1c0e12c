#include "agreement/sections/party_identity.h"

#include <fmt/format.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "agreement/syntax/line.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kLegalNameCharactersMax = 200, kContactCharactersMax = 300;

/// Why a contact that starts like a URL (RFC 3986, section 3) is refused. Empty for any other text.
std::string url_problem(std::string_view contact) {
  if (contact.starts_with("mailto:")) return "starts with 'mailto:'; write only the e-mail address";
  constexpr std::string_view kSeparator = "://";
  const std::size_t end = contact.find_first_of(": ");
  if (end == std::string_view::npos || !contact.substr(end).starts_with(kSeparator)) return {};
  if (contact.substr(0, end) != "https") return "is a URL that does not start with 'https://'";
  const std::string_view rest = contact.substr(end + kSeparator.size());
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?# "));
  if (authority.empty()) return "is a URL without a host";
  // In https://bank.example@other.example, a reader takes the user name for the host.
  if (authority.find('@') != std::string_view::npos) return "is a URL with a user name; remove the part up to '@'";
  return {};
}

}  // namespace

void read_identity(const Terms& terms, Party& party, Findings& findings) {
  const Node* const name = terms.optional("legal-name");
  if (const std::string* text = name ? text_of(*name, "the party's registered name", findings) : nullptr) {
    party.legal_name = trimmed_scalar(*text);
    const std::string problem = line_problem(party.legal_name, kLegalNameCharactersMax);
    if (!problem.empty()) findings.add("agreement.party.name", name->at, fmt::format("the legal name {}", problem));
  }
  const Node* const contact = terms.optional("contact");
  constexpr std::string_view kContact = "an e-mail address, an https URL or a postal address";
  if (const std::string* text = contact ? text_of(*contact, kContact, findings) : nullptr) {
    party.contact = trimmed_scalar(*text);
    std::string problem = line_problem(party.contact, kContactCharactersMax);
    if (problem.empty()) problem = url_problem(party.contact);
    if (!problem.empty()) findings.add("agreement.party.contact", contact->at, fmt::format("the contact {}", problem));
  }
}

}  // namespace holdfast::agreement
