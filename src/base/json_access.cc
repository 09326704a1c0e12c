#include "base/json_access.h"

#include <boost/json/serialize.hpp>

#include "base/plain.h"

namespace holdfast {

const boost::json::value& json_member(JsonObjectRef object, std::string_view name) {
  static const boost::json::value absent;
  const boost::json::value* const found = object.find(name);
  return found ? *found : absent;
}

const boost::json::object& json_object(JsonObjectRef object, std::string_view name) {
  static const boost::json::object none;
  const boost::json::value& found = json_member(object, name);
  return found.is_object() ? found.get_object() : none;
}

const boost::json::array& json_items(JsonObjectRef object, std::string_view name) {
  static const boost::json::array none;
  const boost::json::value& found = json_member(object, name);
  return found.is_array() ? found.get_array() : none;
}

std::string json_string(const boost::json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : std::string();
}

std::string json_string(JsonObjectRef object, std::string_view name) { return json_string(json_member(object, name)); }

std::string json_text(JsonObjectRef object, std::string_view name) { return to_plain(json_string(object, name)); }

std::string json_display(JsonObjectRef object, std::string_view name) {
  const boost::json::value* const found = object.find(name);
  if (!found) return {};
  return found->is_string() ? std::string(found->get_string()) : boost::json::serialize(*found);
}

std::uint64_t json_number(JsonObjectRef object, std::string_view name) {
  boost::system::error_code error;
  const auto number = json_member(object, name).to_number<std::uint64_t>(error);
  return error ? 0 : number;
}

std::uint64_t json_count(JsonObjectRef object, std::string_view name) {
  return json_member(object, name).is_int64() ? json_number(object, name) : 0;
}

}  // namespace holdfast
