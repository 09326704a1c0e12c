#include "workload/client/compose/compose_model.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"

namespace holdfast::workload {

std::vector<std::string> ComposeMessages::lines() const {
  std::vector<std::string> out;
  out.reserve(services_.size());
  for (const auto& [text, services] : services_)
    out.push_back(to_plain(services.contains("") ? text : fmt::format("{}: {}", fmt::join(services, ", "), text)));
  std::ranges::sort(out);
  return out;
}

std::map<std::string, boost::json::value> running_services(const ComposeProject& project) {
  std::map<std::string, boost::json::value> out;
  for (const auto& each : json_object(project.model, "services")) {
    if (json_display(each.value(), "scale") != "0" &&
        json_display(json_member(each.value(), "deploy"), "replicas") != "0")
      out.emplace(each.key(), each.value());
  }
  return out;
}

}  // namespace holdfast::workload
