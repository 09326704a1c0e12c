// What a ledger does with flows that run a sealed module.
#include <algorithm>

#include "ledger/state.h"

namespace holdfast::ledger {

const Ledger::ReleasedModule* Ledger::State::released_module(std::string_view module) const {
  const auto found = module_releases.find(module);
  return found == module_releases.end() || found->second.withdrawn ? nullptr : &found->second;
}

Result<void> Ledger::State::may_run(const agreement::Flow& flow, const evidence::ModuleRun* run) const {
  switch (flow.kind) {
    case agreement::Flow::Kind::gives:
      if (!run) return {};
      return fail(Code::refused, "release.run", flow.name, "this flow runs no module, but one was run");
    case agreement::Flow::Kind::run:
      if (run) return runs_in_force(flow, *run);
      return fail(Code::refused, "release.run", flow.name, "this flow runs a module, but none was run");
    case agreement::Flow::Kind::aggregate:
      break;
  }
  return fail(Code::refused, "release.aggregate", flow.name,
              "this flow releases only aggregates, not the data of a single subject");
}

Result<void> Ledger::State::runs_in_force(const agreement::Flow& flow, const evidence::ModuleRun& run) const {
  const ReleasedModule* in_force = released_module(flow.module);
  if (!in_force) {
    return fail(Code::refused, "module.none", flow.module,
                "no module of this name is released, or it was withdrawn; next: holdfast module release");
  }
  if (run.module != in_force->hash) {
    return fail(Code::refused, "release.module", flow.name,
                "the module that was run is not the release in force; try again");
  }
  return runs_with(flow, run.product);
}

void Ledger::State::take_failed_run(const evidence::Entry& entry, const evidence::RunFailed& failed) {
  const auto index = find_flow(failed.flow);
  if (!index) return;
  const agreement::Flow& flow = plan->flows[*index];
  if (!entry.is_withheld()) spend(flow, failed.subject, nullptr, failed.records, std::max(entry.at, newest_at));
  Tally* const tally = tally_of(entry, flow.name, plan->parties[flow.to].name, flow.gives_json, index);
  if (tally) ++tally->contained;
}

}  // namespace holdfast::ledger
