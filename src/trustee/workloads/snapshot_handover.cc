// What a handover does to workloads: their final snapshots, and the deletion of the old volumes.
#include <fmt/format.h>

#include "base/json_strict.h"
#include "ledger/governance/custody.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/snapshots.h"

namespace holdfast::trustee {

Result<std::map<std::uint64_t, std::string>> Snapshots::reachable_machines(const std::string& workload) const {
  return impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<std::map<std::uint64_t, std::string>> {
    std::map<std::uint64_t, std::string> out;
    std::string absent;
    const agreement::Workload* declared = ledger.plan()->find_workload(workload);
    const bool is_cluster = declared && declared->is_kubernetes;
    const std::uint64_t since = ledger.custody().trustee().entry;
    for (const auto& [index, instance] : ledger.workloads().instances()) {
      if (instance.workload != workload) continue;
      const std::optional<bool> deploys = instance.stopped_by.empty() ? workloads_.deploys(index) : std::nullopt;
      if (deploys && (*deploys || !is_cluster)) {
        out.emplace(index, instance.machine);
      } else if (index > since) {
        absent = instance.machine;
        // A cluster's other gateways have no data of their own.
        if (!instance.stopped_by.empty() || is_cluster) continue;
        out.clear();
        break;
      }
    }
    if (!out.empty() || absent.empty()) return out;
    return fail(Code::conflict, "workload.snapshot.unreachable", workload,
                fmt::format("its data on the machine '{}' cannot be saved, because no gateway runs there. The present "
                            "trustee must start 'holdfast workload run', or end a lost machine's instance with "
                            "'holdfast workload stop --machine'",
                            absent));
  });
}

Result<std::vector<std::string>> Snapshots::freeze() {
  HF_TRY(const auto active, impl_->active());
  std::map<std::uint64_t, std::string> instances;
  for (const agreement::Workload& workload : active->plan->workloads) {
    const auto is_released = [&](const ledger::Ledger& ledger) { return !!ledger.release_to_start(workload.name); };
    if (!workload.snapshots || !impl_->state->ledger(is_released)) continue;
    HF_TRY(const auto machines, reachable_machines(workload.name));
    for (const auto& [index, machine] : machines) instances[index] = fmt::format("{} on {}", workload.name, machine);
  }
  const std::lock_guard lock(mutex_);
  if (schedule_.freeze(std::chrono::steady_clock::now())) frozen_machines_.clear();
  for (const auto& [index, name] : instances) frozen_machines_.insert(name);
  if (frozen_machines_.size() > instances.size()) {
    schedule_.thaw();
    return fail(Code::conflict, "workload.snapshot.unreachable", "",
                "a gateway stopped during the final snapshots, so the old server continues. Try again when it runs");
  }
  std::vector<std::string> waiting;
  for (const auto& [index, name] : instances) {
    if (!schedule_.has_final(index)) waiting.push_back(name);
    if (!schedule_.has_failed_final(index)) continue;
    schedule_.thaw();
    return fail(Code::conflict, "workload.snapshot.failed", name,
                "the last snapshot failed, so the workload and the old server continue. The gateway on that machine "
                "has printed the reason");
  }
  return waiting;
}

Result<void> Snapshots::while_frozen(const std::function<Result<void>()>& stop) {
  {
    const std::lock_guard lock(mutex_);
    if (!schedule_.hold(std::chrono::steady_clock::now())) return {};
  }
  Result<void> stopped = stop();
  // After any other error, the entry may still have reached the disk.
  const std::lock_guard lock(mutex_);
  if (!stopped && stopped.error().code != Code::unavailable) schedule_.thaw();
  return stopped;
}

void Snapshots::set_successor(std::string party) {
  const std::lock_guard lock(mutex_);
  successor_ = std::move(party);
}

Result<std::string> Snapshots::relay_deletion(const Caller& caller, std::uint64_t snapshot,
                                              const std::string& request) {
  constexpr std::size_t kDeletionsMax = 4096;
  const std::lock_guard lock(mutex_);
  const bool is_successor = caller.kind == Caller::Kind::party && !caller.is_gateway && caller.name == successor_;
  if (!is_successor && !caller.is_gateway) {
    return fail(Code::refused, "handover.successor", "",
                "only a successor that has confirmed its handover can ask for the deletion of the old volumes");
  }
  StrictMembers members(request);
  const std::string step = members.text("step");
  if (!members.done() || (step != "look" && step != (is_successor ? "ask" : "done")))
    return malformed_workload_request("{step}: \"look\", the successor's \"ask\", or a gateway's \"done\"");
  if (step != "look" && !successor_.empty() && deletions_.size() < kDeletionsMax) {
    if (is_successor) deletions_.emplace(snapshot, false);
    if (!is_successor && deletions_.contains(snapshot)) deletions_[snapshot] = true;
  }
  const bool is_asked = deletions_.contains(snapshot);
  return fmt::format(R"({{"asked":{},"deleted":{}}})", is_asked, is_asked && deletions_[snapshot]);
}

}  // namespace holdfast::trustee
