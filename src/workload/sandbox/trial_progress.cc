#include "workload/sandbox/trial_progress.h"

#include <utility>

namespace holdfast::workload {
namespace {

constexpr std::uint64_t kTrialExitsMin = 5;

}  // namespace

bool TrialProgress::is_over(const std::vector<ContainerState>& containers) {
  last_ = containers;
  for (const ContainerState& each : containers) {
    if (each.last_exit_code != 0 || std::exchange(has_succeeded_[each.name], true)) continue;
    // The others may have waited for this one, so each gets a start that begins later.
    for (const ContainerState& other : containers)
      restarts_needed_[other.name] = other.restarts + (other.has_process ? 2 : 1);
  }
  return std::ranges::all_of(containers, [this](const ContainerState& each) {
    if (each.last_exit_code == 0 || each.state == "failed" || each.state == "waiting") return true;
    return !each.has_process && each.restarts >= std::max(kTrialExitsMin, restarts_needed_[each.name]);
  });
}

std::vector<ContainerState> TrialProgress::failures() const {
  std::vector<ContainerState> out;
  for (const ContainerState& each : last_) {
    const bool keeps_failing =
        each.state == "restarting" && each.last_exit_code != 0 && each.restarts >= kTrialExitsMin;
    if (keeps_failing || each.state == "failed" || each.state == "unhealthy" || each.state == "waiting")
      out.push_back(each);
  }
  return out;
}

}  // namespace holdfast::workload
