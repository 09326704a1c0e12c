// Several files in one value: a list in JSON, or in the format of PHP's serialize(). All of it takes linear time.
#pragma once

#include "mirror/source/mapping.h"

namespace holdfast::mirror {

/// One expression for a list and for the path that its names are relative to. It is NULL if either is.
std::string list_sql(const CollectionMapping& mapped, const std::string& list, const std::string& relative_to);

/// The locations in a value of FileMapping::sql. A list that cannot be read yields kUnreadableList, and one past
/// the limits yields only kOverlongList.
std::vector<std::string> locations_in(const FileMapping& file, std::string_view value);

/// Those of `wanted` that a list of any length may need, in any spelling. In an unreadable list, every quoted text
/// counts.
std::vector<std::string> paths_claimed_by(const FileMapping& file, std::string_view value,
                                          const std::set<std::string>& wanted);

}  // namespace holdfast::mirror
