// Which release of a workload serves. A release is in force from its last signature on, but an earlier one keeps
// serving until a workload.rehearsed ends the hold.
#include <algorithm>

#include "agreement/checks/decisions.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

using Rehearsed = evidence::WorkloadRehearsed;

std::unexpected<Error> wrong_rehearsal(const Rehearsed& rehearsed, std::string what) {
  return fail(Code::conflict, "workload.rehearsal", shown(rehearsed.workload), std::move(what));
}

}  // namespace

bool Ledger::State::holds_releases(std::string_view workload) const {
  const agreement::Workload* const declared = plan ? plan->find_workload(workload) : nullptr;
  const Workloads::Rollout* const rollout = workloads.rollout(workload);
  if (revision < 4 || !declared || declared->is_kubernetes || !rollout) return false;
  // An agreement that drops the snapshots must neither stop what serves nor start what has failed.
  const ReleasedModule* const in_force = released_module(workload);
  const bool is_behind = !rollout->admitted.withdrawn && (!in_force || in_force->version != rollout->admitted.version);
  return declared->holds_releases() || is_behind;
}

const Ledger::ReleasedModule* Ledger::State::release_to_start(std::string_view workload) const {
  if (!holds_releases(workload)) return released_module(workload);
  const ReleasedModule& admitted = workloads.rollout(workload)->admitted;
  return admitted.withdrawn ? nullptr : &admitted;
}

const Ledger::ReleasedModule* Ledger::State::held_release(std::string_view workload, std::uint64_t instance) const {
  const ReleasedModule* const in_force = released_module(workload);
  const Workloads::Instance* const running = workloads.find(instance);
  if (!in_force || !running || !holds_releases(workload)) return nullptr;
  const bool serves = running->workload == workload && running->stopped_by.empty() && !running->is_replaced;
  return serves && running->version != in_force->version ? in_force : nullptr;
}

const Ledger::ReleasedModule* Ledger::State::held_anywhere(std::string_view workload) const {
  const ReleasedModule* const in_force = released_module(workload);
  if (!in_force || !holds_releases(workload)) return nullptr;
  // One machine may have passed, while another has not.
  const auto waits = [&](const auto& each) { return held_release(workload, each.first) != nullptr; };
  const bool is_admitted = workloads.rollout(workload)->admitted.version == in_force->version;
  return !is_admitted || std::ranges::any_of(workloads.instances(), waits) ? in_force : nullptr;
}

Result<void> Ledger::State::may_end_hold(const Rehearsed& rehearsed) const {
  const bool is_skipped = rehearsed.result == Rehearsed::kSkipped;
  const ReleasedModule* const held =
      rehearsed.instance ? held_release(rehearsed.workload, *rehearsed.instance) : held_anywhere(rehearsed.workload);
  if (!held || held->version != rehearsed.version || is_skipped == rehearsed.instance.has_value())
    return wrong_rehearsal(rehearsed, "this version does not wait for a rehearsal; see 'holdfast workload list'");
  if (is_skipped) return {};
  if (workloads.rollout(rehearsed.workload)->failed == rehearsed.version)
    return wrong_rehearsal(rehearsed, "this version has failed its rehearsal, so only the trustee can let it start");
  const auto last = custody.snapshots.find(rehearsed.workload);
  const Custody::Backup saved = last == custody.snapshots.end() ? Custody::Backup() : last->second.saved;
  if (rehearsed.result == Rehearsed::kNeedless) {
    if (saved.entry == 0) return {};
    return wrong_rehearsal(rehearsed, "the workload has a snapshot, so its data needs a rehearsal");
  }
  if (saved.entry == 0 || saved.at < held->at)
    return wrong_rehearsal(rehearsed, "the log has no good snapshot since this version was released");
  const bool is_waived = agreement::find_waiver(*plan, agreement::Waiver::Of::rehearsal, rehearsed.workload) != nullptr;
  if (rehearsed.result == Rehearsed::kPassed || rehearsed.result == Rehearsed::kFailed ||
      (rehearsed.result == Rehearsed::kSaved && is_waived))
    return {};
  return wrong_rehearsal(rehearsed, "expected passed, failed, needless or skipped, or under a waiver saved");
}

void Ledger::State::take_workload_release(const std::string& workload) {
  const ReleasedModule& release = *released_module(workload);
  const bool is_held = holds_releases(workload) && plan->find_workload(workload)->holds_releases();
  const ReleasedModule* const earlier = release_to_start(workload);
  // A higher version of what already serves changes nothing that could be rehearsed.
  if (is_held && (!earlier || earlier->hash != release.hash)) return;
  workloads.admit(workload, release, release.at, [&](std::uint64_t, const Workloads::Instance& each) {
    return !is_held || each.release == release.hash;
  });
  if (!is_held) custody.take_release(workload, release.version);
}

void Ledger::State::take_rehearsed(const Rehearsed& rehearsed, LogPosition now) {
  workloads.note_rehearsal(rehearsed, now);
  if (rehearsed.result == Rehearsed::kFailed) return;
  workloads.admit(rehearsed.workload, *released_module(rehearsed.workload), now.at,
                  [&](std::uint64_t index, const auto&) { return rehearsed.instance.value_or(index) == index; });
  if (rehearsed.result != Rehearsed::kSkipped) return;
  incidents.add(Incident::Kind::release_unrehearsed, {now, now, rehearsed.workload, "", rehearsed.version});
  custody.take_release(rehearsed.workload, rehearsed.version);
}

const Ledger::ReleasedModule* Ledger::release_to_start(std::string_view workload) const {
  return state_->release_to_start(workload);
}

const Ledger::ReleasedModule* Ledger::held_release(std::string_view workload, std::uint64_t instance) const {
  return state_->held_release(workload, instance);
}

const Ledger::ReleasedModule* Ledger::held_anywhere(std::string_view workload) const {
  const ReleasedModule* const held = state_->held_anywhere(workload);
  const Workloads::Rollout* const rollout = state_->workloads.rollout(workload);
  // The instance of a lost machine or of a former trustee waits for ever.
  return held && (rollout->admitted.version != held->version || rollout->failed == held->version) ? held : nullptr;
}

bool Ledger::may_run(std::string_view workload) const {
  return release_to_start(workload) || std::ranges::any_of(state_->workloads.instances(), [&](const auto& each) {
           return each.second.workload == workload && current_workload(workload, each.first);
         });
}

}  // namespace holdfast::ledger
