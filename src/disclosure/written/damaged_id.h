#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What exporting and pasting do to an id. Any text can be somebody's real id, so the results serve to warn, and never
// to choose a person.
namespace holdfast::written {

struct IdVariant {
  std::string id;
  std::string_view difference;  ///< "an apostrophe": completes "the two differ by"
  bool is_part = false;         ///< one of several words in the text, of which others may be ids too
};

/// The ids that `id` may have been before it was damaged, and those that the same damage makes of it. The likely ones
/// come first. Without `thorough`, only the few that an import of a damaged export most often leaves. At most
/// kIdVariantsMax, each once, and never `id` itself.
std::vector<IdVariant> id_variants(std::string_view id, bool thorough);
inline constexpr std::size_t kIdVariantsMax = 64;

/// Damage that lost part of the id, so that no variant can be trusted to restore it. The text completes "the id".
std::optional<std::string_view> lossy_damage(std::string_view id);

}  // namespace holdfast::written
