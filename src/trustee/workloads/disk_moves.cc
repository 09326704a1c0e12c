// Where each machine has its volumes, and what follows when they move to another one.
#include <algorithm>
#include <climits>
#include <vector>

#include "ledger/governance/custody.h"
#include "ledger/modules/workloads.h"
#include "trustee/workloads/machine_lineage.h"
#include "trustee/workloads/requests.h"
#include "trustee/workloads/snapshots.h"

namespace holdfast::trustee {

Result<std::uint64_t> Snapshots::note_claim(const Caller& caller, const Workloads::InstanceId& id,
                                            const protocol::VolumeClaim& claim) {
  constexpr std::size_t kFormerMachinesMax = 64;
  HF_TRY(const auto active, impl_->active());
  HF_CHECK(own_workload(*active->plan, caller, id.workload));
  if (!claim.mount.starts_with('/') || claim.mount.size() > PATH_MAX || claim.former.size() > kFormerMachinesMax ||
      !std::ranges::all_of(claim.former, ledger::is_machine_name))
    return malformed_workload_request("an absolute path, and the names of at most 64 machines");
  const std::lock_guard lock(store_mutex_);
  std::string machine;
  std::uint64_t trustee = 0;
  std::vector<std::uint64_t> fenced;
  HF_CHECK(impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
    const auto current = ledger.current_workload(id.workload, id.index);
    if (!current && current.error().slug != "workload.release") HF_CHECK(current);
    machine = ledger.workloads().find(id.index)->machine;
    trustee = ledger.custody().trustee().entry;
    for (const auto& [index, each] : ledger.workloads().instances()) {
      if (each.workload == id.workload && each.stopped_by.empty() && std::ranges::count(claim.former, each.machine) > 0)
        fenced.push_back(index);
    }
    return {};
  }));
  // A gateway that was only cut off gets no policy when it returns.
  for (const std::uint64_t index : fenced)
    HF_CHECK(impl_->append_now(caller.name, evidence::WorkloadStopped{id.workload, index}));
  HF_TRY(const Bytes stored, shelf_.lineage(id.workload));
  MachineLineage lineage = MachineLineage::decode(stored);
  for (const std::string& each : claim.former) lineage.note_move(each, machine, id.index);
  lineage.machines[machine].mount = claim.mount;
  lineage.machines[machine].trustee = trustee;
  if (lineage.encode() != stored) HF_CHECK(shelf_.save_lineage(id.workload, lineage.encode()));
  return id.index;
}

Result<void> Snapshots::describe_machines(const std::string& workload, protocol::SnapshotList& list) const {
  HF_TRY(const Bytes stored, shelf_.lineage(workload));
  const MachineLineage lineage = MachineLineage::decode(stored);
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const auto& [name, machine] : lineage.machines) {
      list.replaced[name] = machine.replaced_at;
      // A successor has disks of its own.
      if (!machine.mount.empty() && machine.trustee == ledger.custody().trustee().entry)
        list.mounts[name] = machine.mount;
    }
    for (const auto& [index, each] : ledger.workloads().instances()) {
      if (each.workload == workload && each.stopped_by.empty() && workloads_.deploys(index).has_value())
        list.running.push_back(each.machine);
    }
  });
  return {};
}

}  // namespace holdfast::trustee
