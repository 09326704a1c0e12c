#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agreement/agreement.h"

namespace holdfast::server {

/// Where the Debian package puts the rule packs.
inline constexpr std::string_view kRulesFolder = "/usr/share/holdfast/rules";

/// The rule packs that came with this program: `../share/holdfast/rules` from its folder, which every installation and
/// build has, or else `rules` beside it, or else kRulesFolder.
std::string default_rules_folder();

/// Rule packs by name from the files of a folder: `NAME@VERSION.yaml`, else `NAME.yaml`. What a file says of itself is
/// the reader's to check.
agreement::PackReader packs_in(std::string folder);

/// The newest version of a pack that `packs_in(folder)` gives, with its hash. Files that cannot be read, or call
/// themselves otherwise, are passed over.
std::optional<agreement::PackReference> newest_pack_in(const std::string& folder, const std::string& name);

}  // namespace holdfast::server
