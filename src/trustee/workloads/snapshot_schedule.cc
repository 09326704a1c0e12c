#include "trustee/workloads/snapshot_schedule.h"

#include <algorithm>
#include <utility>

namespace holdfast::trustee {
namespace {

/// A workload gets this long to start before its first snapshot, and a failed snapshot is repeated after the second.
constexpr UnixMillis kFirstSnapshotAfterMs = 60'000, kSnapshotRetryAfterMs = 900'000;
constexpr std::chrono::seconds kFreezeLasts{15};
constexpr UnixMillis kDayMs = 86'400'000;
/// A day has 288 at the shortest interval. Only a flood of requests is thinned sooner.
constexpr std::size_t kUnthinnedPerMachineMax = 400, kMarkedPerMachineMax = 2;
/// The database, the gateway and the server can keep two cores busy together.
constexpr UnixMillis kIntervalPerDuration = 20;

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
  const UnixMillis every = interval_ms(index, terms);
  const UnixMillis retry = std::min(every, kSnapshotRetryAfterMs);
  // A successor needs the images of the release that serves.
  const bool is_outdated = !newest || newest->at + every <= now || newest->version != instance.version;
  const UnixMillis earliest =
      std::max(instance.started_at + kFirstSnapshotAfterMs, state.failed_at == 0 ? 0 : state.failed_at + retry);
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

UnixMillis SnapshotSchedule::interval_ms(std::uint64_t instance, const agreement::SnapshotTerms& terms) const {
  const UnixMillis every = std::chrono::milliseconds(terms.every).count();
  // The next one must end before this one expires.
  const UnixMillis longest = std::max(every, std::chrono::milliseconds(terms.keep).count() / 2);
  return std::clamp(kIntervalPerDuration * state_of(instance).took_ms, every, longest);
}

void SnapshotSchedule::note_begun(std::uint64_t instance, Moment moment) {
  State& state = states_[instance];
  state = {.is_saving = true,
           .began_frozen = moment < frozen_until_,
           .began_at = moment,
           .took_ms = state.took_ms,
           .has_ended_before = state.has_ended_before};
}

bool SnapshotSchedule::may_be_final(std::uint64_t instance, Moment moment) const {
  return moment < frozen_until_ && state_of(instance).began_frozen;
}

void SnapshotSchedule::note_ended(std::uint64_t instance, std::string_view result, UnixMillis now, Moment moment) {
  State& state = states_[instance];
  // An attempt that fails may have waited for its database, which costs nothing.
  if (state.is_saving && result != evidence::WorkloadSaved::kFailed && std::exchange(state.has_ended_before, true))
    state.took_ms = std::chrono::duration_cast<std::chrono::milliseconds>(moment - state.began_at).count();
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

UnixMillis expiry_of(const vault::SnapshotHeader& snapshot, const agreement::SnapshotTerms& terms, bool is_newest,
                     UnixMillis restored_at) {
  const UnixMillis keep = std::min(snapshot.until - snapshot.at, std::chrono::milliseconds(terms.keep).count());
  // A late recovery must not destroy the only copy of the app's data before anybody could restore it.
  return (is_newest && snapshot.restored_at < restored_at ? std::max(snapshot.at, restored_at) : snapshot.at) + keep;
}

std::vector<vault::SnapshotHeader> snapshots_to_keep(const std::vector<vault::SnapshotHeader>& all,
                                                     const agreement::Plan& plan, UnixMillis now,
                                                     const Retention& retention) {
  std::vector<vault::SnapshotHeader> out;
  std::map<std::tuple<std::string_view, std::string_view, bool>, std::size_t> newer;
  std::set<std::tuple<std::string_view, std::string_view, std::uint32_t, UnixMillis>> days;
  std::set<std::string_view> with_good;
  for (const vault::SnapshotHeader& each : all) {
    const agreement::Workload* workload = plan.find_workload(each.workload);
    if (!workload || !workload->snapshots) continue;
    const std::size_t position = newer[{each.workload, each.machine, each.is_marked}]++;
    const bool is_current = now < expiry_of(each, *workload->snapshots, position == 0, retention.restored_at);
    if (each.is_marked) {
      if (is_current && position < kMarkedPerMachineMax) out.push_back(each);
      continue;
    }
    const bool is_last = with_good.insert(each.workload).second && retention.keep_last.contains(each.workload);
    const bool ends_day = days.emplace(each.workload, each.machine, each.version, each.at / kDayMs).second;
    const bool is_recent = now < each.at + kDayMs && position < kUnthinnedPerMachineMax;
    const bool is_named = each.is_final || each.restored_at != 0 || retention.tested.contains(each.id);
    if (is_last || (is_current && (ends_day || is_recent || is_named))) out.push_back(each);
  }
  return out;
}

}  // namespace holdfast::trustee
