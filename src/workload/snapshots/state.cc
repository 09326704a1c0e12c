#include "workload/snapshots/state.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "base/json_access.h"

namespace holdfast::workload {
namespace {

constexpr std::array<std::string_view, 7> kPhaseNames{"unknown",  "starting", "serving", "loading",
                                                      "checking", "freezing", "frozen"};

}  // namespace

std::string VolumeState::encode() const {
  return boost::json::serialize(
      boost::json::object{{"phase", std::string(kPhaseNames.at(static_cast<std::size_t>(phase)))},
                          {"restored", restored},
                          {"last", last},
                          {"volumes", boost::json::value_from(volumes)},
                          {"finished_jobs", boost::json::value_from(finished_jobs)}});
}

Result<VolumeState> VolumeState::parse(const std::string& text) {
  if (text.empty()) return VolumeState{};
  boost::system::error_code damaged;
  const boost::json::value stored = boost::json::parse(text, damaged);
  const auto* const name = std::ranges::find(kPhaseNames, json_string(stored, "phase"));
  if (name == kPhaseNames.end()) {
    return fail(Code::corrupt, "workload.volumes.state", "",
                "the volumes' snapshot-state is damaged, or a newer build wrote it. If the volumes are complete, "
                "delete it and pass --restore none");
  }
  VolumeState out{static_cast<Phase>(name - kPhaseNames.begin()), json_number(stored, "restored"),
                  json_number(stored, "last")};
  for (const auto& each : json_items(stored, "volumes")) out.volumes.insert(json_string(each));
  for (const auto& each : json_items(stored, "finished_jobs")) out.finished_jobs.insert(json_string(each));
  return out;
}

}  // namespace holdfast::workload
