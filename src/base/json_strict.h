// Strict access to the members of a JSON object, for formats that refuse what they do not know.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/json.h"

namespace holdfast {

/// Empty if the text is not JSON, or has more than eight levels.
inline std::optional<boost::json::value> parse_shallow_json(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = 8;
  boost::system::error_code error;
  auto out = boost::json::parse(text, error, {}, options);
  return error ? std::nullopt : std::optional(std::move(out));
}

/// A member that is missing or of another type reads as empty and fails good() and done(), so a decoder checks once.
class StrictMembers {
 public:
  /// Borrows the value.
  explicit StrictMembers(const boost::json::value* value) : object_(value ? value->if_object() : nullptr) {}
  /// Parses the document, and refuses one that repeats a member.
  explicit StrictMembers(std::string_view document)
      : parsed_(parse_shallow_json(document)),
        object_(parsed_ && json_repeated_member(document).empty() ? parsed_->if_object() : nullptr) {}
  StrictMembers(const StrictMembers&) = delete;
  StrictMembers& operator=(const StrictMembers&) = delete;

  bool has(std::string_view name) const { return object_ && object_->contains(name); }
  const boost::json::value* at(std::string_view name) {
    const boost::json::value* const out = object_ ? object_->if_contains(name) : nullptr;
    good_ = good_ && out;
    ++read_;
    return out;
  }
  std::string text(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::string);
    return value ? std::string(value->get_string()) : std::string();
  }
  std::int64_t signed_number(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::int64);
    return value ? value->get_int64() : 0;
  }
  std::uint64_t number(std::string_view name) {
    const std::int64_t out = signed_number(name);
    good_ = good_ && out >= 0;
    return out >= 0 ? static_cast<std::uint64_t>(out) : 0;
  }
  bool flag(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::bool_);
    return value && value->get_bool();
  }
  Hash hash(std::string_view name) {
    const auto raw = from_hex(text(name));
    const auto out = raw ? Hash::from(*raw) : std::nullopt;
    good_ = good_ && out;
    return out.value_or(Hash{});
  }
  const boost::json::array* list(std::string_view name) {
    const boost::json::value* const value = take(name, boost::json::kind::array);
    return value ? &value->get_array() : nullptr;
  }
  /// True if every read succeeded.
  bool good() const { return good_ && object_; }
  /// True if every read succeeded and no member is left over.
  bool done() const { return good() && object_->size() == read_; }

 private:
  const boost::json::value* take(std::string_view name, boost::json::kind kind) {
    const boost::json::value* const value = at(name);
    if (value && value->kind() == kind) return value;
    good_ = false;
    return nullptr;
  }

  std::optional<boost::json::value> parsed_;
  const boost::json::object* object_;
  bool good_ = true;
  std::size_t read_ = 0;
};

}  // namespace holdfast
