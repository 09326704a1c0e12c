// Manifests and released shares are signed notes whose text is a title and one line of JSON.
#pragma once

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/note.h"

namespace holdfast::escrow {

inline Note titled_note(std::string_view title, const boost::json::object& members) {
  return {std::string(title) + boost::json::serialize(members) + "\n", {}};
}

/// Null unless the note has this title and valid JSON.
inline boost::json::value members_of(const Note& note, std::string_view title) {
  if (!note.text.starts_with(title)) return nullptr;
  boost::system::error_code ignored;
  return boost::json::parse(std::string_view(note.text).substr(title.size()), ignored);
}

inline Bytes json_bytes(JsonObjectRef object, std::string_view name) {
  return from_base64(json_string(object, name)).value_or("");
}

inline bool is_signed_by(const Note& note, const std::optional<VerifierKey>& key) {
  return key && !note.verify({&*key, 1}).value_or(std::vector<std::size_t>()).empty();
}

}  // namespace holdfast::escrow
