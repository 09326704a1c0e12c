#include "importer/table/json_look.h"

#include <boost/json.hpp>

#include "base/clock.h"

namespace holdfast::importer {

JsonLook::JsonLook(const agreement::Collection& collection) {
  for (const agreement::Field& field : collection.fields) {
    if (is_birth(field)) births_.push_back(field.name);
  }
}

std::string JsonLook::look(std::string_view value, std::uint64_t row) {
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse({value.data(), value.size()}, wrong);
  const boost::json::object* const object = wrong ? nullptr : parsed.if_object();
  if (!object) return "";
  const auto text = [object](std::string_view name) {
    const boost::json::value* const found = object->if_contains({name.data(), name.size()});
    const boost::json::string* const said = found ? found->if_string() : nullptr;
    return said ? std::string_view(said->data(), said->size()) : std::string_view();
  };
  if (const std::string_view id = text("subject"); !id.empty()) ids_.add(id, row);
  for (const std::string& field : births_) {
    const std::string_view day = text(field);
    // What is no day the server refuses.
    if (days_from_date(day) && !days_.have(day)) ++oddities_.births[field];
  }
  const boost::json::value* const id = object->if_contains("subject");
  return id != nullptr && id->is_number() ? boost::json::serialize(*id) : std::string(text("subject"));
}

}  // namespace holdfast::importer
