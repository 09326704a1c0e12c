// Fills {id} and {COLUMN} into the URL or the arguments with which the app erases a person.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::mirror {

using PlaceholderValues = std::map<std::string, std::string>;

/// Braces around anything other than a name, as in JSON, are ordinary text.
std::set<std::string> placeholders_in(std::string_view text);

/// True if a shell would get a value as part of its script.
bool has_placeholder_in_script(const std::vector<std::string>& words);

/// People choose their own names, so both refuse a value that would change the meaning of the call.
/// Errors: invalid "mirror.erase", without the value.
Result<std::string> fill_url(std::string_view url, const PlaceholderValues& values);
Result<std::string> fill_argument(std::string_view argument, const PlaceholderValues& values);

}  // namespace holdfast::mirror
