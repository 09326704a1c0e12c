// Lenient access to the members of a JSON document. A member that is absent or of another type reads as empty.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast {

/// Borrows a JSON object. A null pointer, or a value that is not an object, has no members.
class JsonObjectRef {
 public:
  JsonObjectRef(const boost::json::object& object) : object_(&object) {}
  JsonObjectRef(const boost::json::value& value) : object_(value.if_object()) {}
  JsonObjectRef(const boost::json::value* value) : object_(value ? value->if_object() : nullptr) {}

  const boost::json::value* find(std::string_view name) const { return object_ ? object_->if_contains(name) : nullptr; }

 private:
  const boost::json::object* object_;
};

/// Null if the member is absent.
const boost::json::value& json_member(JsonObjectRef object, std::string_view name);
const boost::json::object& json_object(JsonObjectRef object, std::string_view name);
const boost::json::array& json_items(JsonObjectRef object, std::string_view name);

/// A string as it was sent, including any control characters.
std::string json_string(JsonObjectRef object, std::string_view name);
std::string json_string(const boost::json::value& value);
/// A string that is safe to print.
std::string json_text(JsonObjectRef object, std::string_view name);
/// A string as it was sent, or the JSON text of a member of any other type.
std::string json_display(JsonObjectRef object, std::string_view name);

/// A non-negative whole number in any notation, such as 1000 or 1e3.
std::uint64_t json_number(JsonObjectRef object, std::string_view name);
/// A non-negative integer below 2^63, written without a fraction or an exponent.
std::uint64_t json_count(JsonObjectRef object, std::string_view name);

}  // namespace holdfast
