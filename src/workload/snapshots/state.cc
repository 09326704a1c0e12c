#include "workload/snapshots/state.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "base/json_access.h"

namespace holdfast::workload {
namespace {

constexpr std::array<std::string_view, 7> kPhaseNames{"unknown",  "starting", "serving", "loading",
                                                      "checking", "freezing", "frozen"};

/// A state without a number has 1.
constexpr std::uint64_t kStateFormat = 2;

boost::json::value encode_release(const std::optional<sealed::WorkloadSpec>& spec) {
  if (!spec) return nullptr;
  boost::json::object out{{"containers", sealed::spec_to_json(*spec)},
                          {"volumes", sealed::volumes_to_json(spec->volumes)}};
  if (spec->settings) out["settings"] = sealed::image_digest_text(*spec->settings);
  if (!spec->cluster) return out;
  out["manifests"] = sealed::image_digest_text(spec->cluster->manifests);
  boost::json::array& images = out["images"].emplace_array();
  for (const Hash& image : spec->cluster->images) images.emplace_back(sealed::image_digest_text(image));
  return out;
}

std::optional<sealed::WorkloadSpec> decode_release(const boost::json::value& stored) {
  if (!stored.is_object()) return {};
  sealed::WorkloadSpec out;
  if (auto containers = sealed::spec_from_json(json_items(stored, "containers"))) out = std::move(*containers);
  out.settings = sealed::parse_image_digest(json_string(stored, "settings"));
  if (const auto manifests = sealed::parse_image_digest(json_string(stored, "manifests"))) {
    sealed::ClusterSpec& cluster = out.cluster.emplace(sealed::ClusterSpec{*manifests, {}});
    for (const auto& each : json_items(stored, "images"))
      cluster.images.push_back(sealed::parse_image_digest(json_string(each)).value_or(Hash()));
  }
  if (!json_items(stored, "volumes").empty()) {
    const auto volumes = sealed::volumes_from_json(json_items(stored, "volumes"));
    if (!volumes) return {};
    out.volumes = *volumes;
  }
  return out;
}

}  // namespace

std::vector<sealed::VolumeSpec> VolumeState::saved_volumes() const {
  std::vector<sealed::VolumeSpec> out;
  for (const auto& release : {applied, replaced}) {
    if (!release) continue;
    for (const sealed::VolumeSpec& each : release->volumes) {
      if (each.method != sealed::VolumeSpec::Method::none &&
          std::ranges::count(out, each.name, &sealed::VolumeSpec::name) == 0)
        out.push_back(each);
    }
  }
  return out;
}

std::set<std::string> VolumeState::containers_for_saving() const {
  std::set<std::string> out;
  for (const sealed::VolumeSpec& each : saved_volumes()) {
    if (each.method == sealed::VolumeSpec::Method::command) out.insert(each.container);
    out.insert(each.needs.begin(), each.needs.end());
  }
  return out;
}

std::string VolumeState::encode() const {
  return boost::json::serialize(
      boost::json::object{{"format", kStateFormat},
                          {"phase", std::string(kPhaseNames.at(static_cast<std::size_t>(phase)))},
                          {"restored", restored},
                          {"last", last},
                          {"confirmed", confirmed},
                          {"machine", machine},
                          {"former", boost::json::value_from(former)},
                          {"moved", moved},
                          {"applied", encode_release(applied)},
                          {"replaced", encode_release(replaced)},
                          {"saved_before", saved_before},
                          {"rolled_back", is_rolled_back},
                          {"loaded", boost::json::value_from(loaded)},
                          {"volumes", boost::json::value_from(volumes)},
                          {"finished_jobs", boost::json::value_from(finished_jobs)}});
}

Result<VolumeState> VolumeState::parse(const std::string& text) {
  if (text.empty()) return VolumeState{};
  boost::system::error_code damaged;
  const boost::json::value stored = boost::json::parse(text, damaged);
  const auto* const name = std::ranges::find(kPhaseNames, json_string(stored, "phase"));
  if (name == kPhaseNames.end() || json_number(stored, "format") > kStateFormat) {
    return fail(Code::corrupt, "workload.volumes.state", "",
                "the volumes' snapshot-state is damaged, or a newer build wrote it. If the volumes are complete, "
                "delete it and pass --restore none");
  }
  VolumeState out{static_cast<Phase>(name - kPhaseNames.begin()), json_number(stored, "restored"),
                  json_number(stored, "last")};
  out.confirmed = json_number(stored, "confirmed");
  out.machine = json_string(stored, "machine");
  for (const auto& each : json_items(stored, "former")) out.former.insert(json_string(each));
  out.moved = json_number(stored, "moved");
  out.applied = decode_release(json_member(stored, "applied"));
  out.replaced = decode_release(json_member(stored, "replaced"));
  out.is_rolled_back = json_member(stored, "rolled_back") == true;
  out.saved_before = json_string(stored, "saved_before");
  for (const auto& each : json_object(stored, "loaded")) out.loaded[each.key()] = json_string(each.value());
  for (const auto& each : json_items(stored, "volumes")) out.volumes.insert(json_string(each));
  for (const auto& each : json_items(stored, "finished_jobs")) out.finished_jobs.insert(json_string(each));
  return out;
}

}  // namespace holdfast::workload
