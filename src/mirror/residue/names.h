// What can be said about a person's name before a search for it.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace holdfast::mirror {

/// How much a match of a name means. Each level includes the one before.
enum class NameStrength : std::uint8_t {
  unsearchable,  ///< it is too short or too common
  weak,          ///< any match may be another word or person
  as_value,      ///< a value that consists of it is the person's, in a column for names
  as_words,      ///< any match of whole words is
};

struct NameForms {
  NameStrength strength = NameStrength::unsearchable;
  std::set<std::string> spellings;  ///< folded, and with each usual separator between the words
};

/// A real name is at most weak, because other people can have it too.
NameForms name_forms(std::string_view name, bool is_user_name);

/// True for a name or an e-mail address such as "Ghost" or "deleted-user@example.org".
bool is_placeholder_name(std::string_view name);

}  // namespace holdfast::mirror
