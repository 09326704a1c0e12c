#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/note.h"

namespace holdfast::trustee {

/// What the tests of trustee and server go by.
inline constexpr std::string_view kTestAgreement = R"(holdfast: 1
agreement: us-users
version: @VERSION@
subjects: {country: US, served-by: [app-us, oracle]}
waivers: [{of: auditors, reason: Tests read the log.}, {of: erase-within, reason: Test data.}]
parties:
  bytedance: {role: operator, country: CN, key: @bytedance@}
  oracle: {role: trustee, country: US, key: @oracle@}
  treasury: {role: overseer, country: US, key: @treasury@}
  app-us: {role: recipient, country: US, operated-by: oracle}
collections:
  profile:
    from: [app-us]
    keep: 5y
    fields:
      email: {type: text, category: user.contact.email}
      zip: {type: text, category: user.contact.address.postal_code}
      birthdate: {type: date, category: user.demographic.date_of_birth}
  views:
    from: [app-us]
    key: event
    keep: 400d
    fields:
      video: {type: text, category: user.behavior.media_consumption}
flows:
  account:
    to: app-us
    use: essential.service
    gives: {profile: {email: clear, zip: clear, birthdate: clear}}
  history:
    to: app-us
    use: essential.service
    gives: {views: {video: clear}}
  support:
    to: bytedance
    use: essential.service.operations.support
    gives: {profile: {email: token, birthdate: year, zip: first 3}}
    limit: 2 subjects per day
prohibitions:
  - {never: user.contact.email, to: {country: CN}, unless: token}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
)";

inline void replace(std::string& text, std::string_view what, const std::string& with) {
  for (std::size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
    text.replace(at, what.size(), with);
}

/// With the keys of its parties, by their names.
inline std::string test_agreement(int version, std::span<const SigningKey> keys) {
  std::string text(kTestAgreement);
  replace(text, "@VERSION@", std::to_string(version));
  for (const SigningKey& key : keys) replace(text, "@" + key.verifier().name() + "@", key.verifier().text());
  return text;
}

}  // namespace holdfast::trustee
