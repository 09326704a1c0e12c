#include "trustee/workloads/snapshot_schedule.h"

#include <algorithm>

namespace holdfast::trustee {
namespace {

/// A workload gets this long to start before its first snapshot, and a failed snapshot is repeated after the second.
constexpr UnixMillis kFirstSnapshotAfterMs = 60'000, kSnapshotRetryAfterMs = 900'000;
constexpr std::chrono::seconds kFreezeLasts{15};
constexpr std::size_t kSnapshotsPerMachineMax = 32, kMarkedPerMachineMax = 2;

}  // namespace

SnapshotSchedule::State SnapshotSchedule::state_of(std::uint64_t instance) const {
  const auto found = states_.find(instance);
  return found == states_.end() ? State{} : found->second;
}

protocol::SnapshotDemand SnapshotSchedule::demand(std::uint64_t index, const ledger::Workloads::Instance& instance,
                                                  const agreement::SnapshotTerms& terms,
                                                  const vault::SnapshotHeader* newest, UnixMillis now,
                                                  Moment moment) const {
  using enum protocol::SnapshotDemand;
  const State state = state_of(index);
  if (moment < frozen_until_ && !has_failed_final(index)) return state.has_final ? frozen : final;
  if (test_of(index).result == "pending") return test;
  const UnixMillis every = std::chrono::milliseconds(terms.every).count();
  // A successor needs the images of the release that serves.
  const bool is_outdated = !newest || newest->at + every <= now || newest->version != instance.version;
  const UnixMillis earliest =
      std::max(instance.started_at + kFirstSnapshotAfterMs, state.failed_at + kSnapshotRetryAfterMs);
  return state.is_asked || (is_outdated && now >= earliest) ? due : none;
}

bool SnapshotSchedule::is_test_due(std::uint64_t index, const ledger::Workloads::Instance& instance,
                                   const agreement::SnapshotTerms& terms, const vault::SnapshotHeader* newest,
                                   const LastTest& last, UnixMillis now) const {
  if (terms.test_every.count() == 0 || !newest || newest->version != instance.version) return false;
  if (const Test test = test_of(index); test.result == "skipped" && now < test.at + kSnapshotRetryAfterMs) return false;
  return !last.snapshot || last.snapshot->version != newest->version ||
         (!last.has_passed && last.snapshot->id != newest->id) ||
         last.at + std::chrono::milliseconds(terms.test_every).count() <= now;
}

void SnapshotSchedule::note_begun(std::uint64_t instance, Moment moment) {
  states_[instance] = {.is_saving = true, .began_frozen = moment < frozen_until_};
}

bool SnapshotSchedule::may_be_final(std::uint64_t instance, Moment moment) const {
  return moment < frozen_until_ && state_of(instance).began_frozen;
}

void SnapshotSchedule::note_ended(std::uint64_t instance, std::string_view result, UnixMillis now) {
  State& state = states_[instance];
  state.is_saving = false;
  state.has_final = state.began_frozen && result == evidence::WorkloadSaved::kFinal;
  state.failed_at = result == evidence::WorkloadSaved::kFailed ? now : 0;
}

std::string_view SnapshotSchedule::outcome(std::uint64_t instance) const {
  const State state = state_of(instance);
  if (state.is_asked || state.is_saving) return "pending";
  return state.failed_at == 0 ? "saved" : "failed";
}

bool SnapshotSchedule::freeze(Moment moment) {
  const bool starts = moment >= frozen_until_;
  // The workloads may have written since an earlier freeze.
  if (starts) {
    for (auto& [instance, state] : states_) state.began_frozen = state.has_final = false;
  }
  frozen_until_ = moment + kFreezeLasts;
  return starts;
}

bool SnapshotSchedule::hold(Moment moment) {
  if (moment >= frozen_until_) return false;
  frozen_until_ = Moment::max();
  return true;
}

bool SnapshotSchedule::has_failed_final(std::uint64_t instance) const {
  const State state = state_of(instance);
  return state.began_frozen && state.failed_at != 0;
}

std::vector<vault::SnapshotHeader> snapshots_to_keep(const std::vector<vault::SnapshotHeader>& all,
                                                     const agreement::Plan& plan, UnixMillis now,
                                                     UnixMillis restored_at) {
  std::vector<vault::SnapshotHeader> out;
  std::map<std::tuple<std::string, std::string, bool>, std::size_t> newer;
  for (const vault::SnapshotHeader& each : all) {
    const agreement::Workload* workload = plan.find_workload(each.workload);
    if (!workload || !workload->snapshots) continue;
    const UnixMillis keep =
        std::min(each.until - each.at, std::chrono::milliseconds(workload->snapshots->keep).count());
    const std::size_t position = newer[{each.workload, each.machine, each.is_marked}]++;
    // A late recovery must not destroy the only copy of the app's data before anybody could restore it.
    const UnixMillis since = position == 0 && each.restored_at < restored_at ? std::max(each.at, restored_at) : each.at;
    if (position < (each.is_marked ? kMarkedPerMachineMax : kSnapshotsPerMachineMax) && now < since + keep)
      out.push_back(each);
  }
  return out;
}

}  // namespace holdfast::trustee
