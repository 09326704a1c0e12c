// The structures that apps keep in a text column: JSON, and the format of PHP's serialize().
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string_view>

namespace holdfast::importer::sql {

/// Takes linear time. An empty text is null, and a text in neither format has no value. Only the texts and the keys of
/// PHP's format are kept.
std::optional<boost::json::value> read_serialised(std::string_view text);

/// True for null, false and an empty text, with which apps say that a member has no value.
bool is_nothing(const boost::json::value& value);

}  // namespace holdfast::importer::sql
