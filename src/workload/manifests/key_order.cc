#include "workload/manifests/key_order.h"

#include <boost/json.hpp>
#include <map>

#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {

boost::json::value with_sorted_keys(boost::json::value value) {
  if (value.is_array()) {
    for (boost::json::value& each : value.get_array()) each = with_sorted_keys(std::move(each));
  }
  if (!value.is_object()) return value;
  std::map<std::string, boost::json::value> sorted;
  for (auto& each : value.get_object()) sorted[each.key()] = with_sorted_keys(std::move(each.value()));
  return boost::json::object(sorted.begin(), sorted.end());
}

void settle_key_order(boost::json::array& objects, const boost::json::array& in_force) {
  for (boost::json::value& object : objects) {
    const AllowedKind* const kind = allowed_kind_of(object);
    if (!kind) continue;
    const boost::json::value& earlier = find_object(in_force, kind_and_name(object));
    const auto settle = [&](std::string_view path) {
      const boost::json::value &part = field_at(object, path), &before = field_at(earlier, path);
      if (!part.is_object()) return;
      const boost::json::value settled = part == before ? before : with_sorted_keys(part);
      object_at(object, path) = settled.get_object();
    };
    if (kind->kind == "ConfigMap") {
      settle("data");
      settle("binaryData");
    } else if (!kind->pod_template.empty()) {
      settle(kind->kind == "Job" ? "spec" : kind->pod_template);
    }
  }
}

}  // namespace holdfast::workload
