#include "workload/manifests/fields.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json_access.h"

namespace holdfast::workload {
namespace {

std::string_view take_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  return part;
}

}  // namespace

const AllowedKind* allowed_kind_of(const boost::json::value& object) {
  const auto* const found = std::ranges::find(kAllowedKinds, json_string(object, "kind"), &AllowedKind::kind);
  return found == kAllowedKinds.end() ? nullptr : found;
}

const boost::json::value& pod_template_of(const boost::json::value& object) {
  static const boost::json::value none;
  const AllowedKind* const kind = allowed_kind_of(object);
  return kind && !kind->pod_template.empty() ? field_at(object, kind->pod_template) : none;
}

std::string name_of(const boost::json::value& object) { return json_text(json_member(object, "metadata"), "name"); }

std::string kind_and_name(const boost::json::value& object) {
  return json_text(object, "kind") + "/" + name_of(object);
}

const boost::json::value& find_object(const boost::json::array& objects, std::string_view name) {
  static const boost::json::value none;
  const auto* const found = std::ranges::find(objects, name, kind_and_name);
  return found == objects.end() ? none : *found;
}

const boost::json::value& field_at(const boost::json::value& object, std::string_view path) {
  const boost::json::value* out = &object;
  while (!path.empty()) out = &json_member(*out, take_part(path, '.'));
  return *out;
}

void visit_fields(const boost::json::value& object, std::string_view pattern, const FieldVisitor& visit,
                  const std::string& prefix) {
  if (pattern.empty()) return visit(prefix, object);
  const std::string_view step = take_part(pattern, '.');
  if (object.is_array() && step == "*") {
    for (std::size_t i = 0; i < object.get_array().size(); ++i) {
      visit_fields(object.get_array()[i], pattern, visit, fmt::format("{}[{}]", prefix, i));
    }
  } else if (object.is_object()) {
    for (const auto& member : object.get_object()) {
      const std::string_view key = member.key();
      if (step != "*" && !is_among(key, step, '|')) continue;
      visit_fields(member.value(), pattern, visit,
                   fmt::format("{}{}{}", prefix, prefix.empty() ? "" : ".", key.substr(0, 320)));
    }
  }
}

bool is_among(std::string_view word, std::string_view list, char separator) {
  while (!list.empty()) {
    if (take_part(list, separator) == word) return true;
  }
  return false;
}

}  // namespace holdfast::workload
