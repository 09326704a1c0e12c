#include "workload/client/release_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <span>

#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/release.h"

namespace holdfast::workload {
namespace {

using FileLines = std::span<const std::string_view>;

/// Each line keeps its line break.
std::vector<std::string_view> lines_of_signed_file(const sealed::ContainerSpec& container, const std::string& path) {
  std::vector<std::string_view> out;
  const auto file = container.files.find(path);
  if (file == container.files.end() || file->second.kind != sealed::FileSpec::Kind::content) return out;
  for (std::string_view rest = file->second.data; !rest.empty(); rest.remove_prefix(out.back().size()))
    out.push_back(rest.substr(0, std::min(rest.find('\n'), rest.size()) + 1));
  return out;
}

/// How many lines of each text come before the nearest line that both have.
std::pair<std::size_t, std::size_t> distance_to_common_line(FileLines before, FileLines after) {
  // The search is quadratic. Beyond this distance, all remaining lines count as changed.
  constexpr std::size_t kDistanceMax = 1000;
  for (std::size_t distance = 1; distance < std::min(before.size() + after.size(), kDistanceMax); ++distance) {
    for (std::size_t removed = 0; removed <= distance && removed < before.size(); ++removed) {
      const std::size_t added = distance - removed;
      if (added < after.size() && before[removed] == after[added]) return {removed, added};
    }
  }
  return {before.size(), after.size()};
}

void compare_file_lines(const std::string& object, const std::string& path, FileLines before, FileLines after,
                        boost::json::array& out) {
  const auto text_of = [](FileLines lines) {
    return lines.empty() ? boost::json::value()
                         : boost::json::value(to_plain(fmt::to_string(fmt::join(lines, "")), "\t\r\n"));
  };
  for (const std::size_t total = after.size(); !before.empty() || !after.empty();) {
    std::size_t removed = 1, added = 1;
    if (before.empty() || after.empty() || before.front() != after.front()) {
      std::tie(removed, added) = distance_to_common_line(before, after);
      out.push_back(boost::json::object{{"object", object},
                                        {"change", "changed"},
                                        {"field", fmt::format("files.{}:{}", path, total - after.size() + 1)},
                                        {"before", text_of(before.first(removed))},
                                        {"after", text_of(after.first(added))}});
    }
    before = before.subspan(removed);
    after = after.subspan(added);
  }
}

/// The statement's containers and volumes by their objects' names, without the files' content.
boost::json::object objects_of_spec(const sealed::WorkloadSpec& spec) {
  boost::json::object out;
  for (boost::json::value& each : sealed::spec_to_json(spec)) {
    boost::json::value& files = each.as_object().emplace("files", boost::json::object()).first->value();
    for (auto& file : files.as_object()) {
      file.value().as_object().erase("text");
      file.value().as_object().erase("base64");
    }
    out["container/" + json_string(each, "name")] = each;
  }
  std::vector<sealed::VolumeSpec> volumes = spec.volumes;
  for (sealed::VolumeSpec& each : volumes) {
    if (each.engine != sealed::VolumeSpec::Engine::none) each = each.as_database(each.engine);
  }
  for (const boost::json::value& each : sealed::volumes_to_json(volumes))
    out["volume/" + json_string(each, "name")] = each;
  return out;
}

boost::json::array names_in_both(const boost::json::object& objects, const boost::json::object& others) {
  boost::json::array out;
  for (const auto& each : objects) {
    if (others.contains(each.key())) out.emplace_back(each.key());
  }
  return out;
}

}  // namespace

boost::json::array compare_specs(const sealed::WorkloadSpec& before, const sealed::WorkloadSpec& after) {
  boost::json::array out;
  const boost::json::object was = objects_of_spec(before), now = objects_of_spec(after);
  for (const auto& each : now) {
    if (const boost::json::value* const earlier = was.if_contains(each.key())) {
      compare_fields(each.key(), "", *earlier, each.value(), out);
    } else {
      out.push_back(boost::json::object{{"object", each.key()}, {"change", "added"}});
    }
  }
  for (const auto& each : was) {
    if (!now.contains(each.key())) out.push_back(boost::json::object{{"object", each.key()}, {"change", "removed"}});
  }
  compare_fields("release", "order", names_in_both(was, now), names_in_both(now, was), out);
  for (const sealed::ContainerSpec& container : after.containers) {
    const auto earlier = std::ranges::find(before.containers, container.name, &sealed::ContainerSpec::name);
    if (earlier == before.containers.end()) continue;
    for (const auto& file : container.files) {
      compare_file_lines("container/" + container.name, file.first, lines_of_signed_file(*earlier, file.first),
                         lines_of_signed_file(container, file.first), out);
    }
  }
  return out;
}

}  // namespace holdfast::workload
