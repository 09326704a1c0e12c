#include "trustee/workloads/rights_decision.h"

#include <algorithm>

namespace holdfast::trustee {
namespace {

class RightsDecider {
 public:
  RightsDecider(const agreement::Plan& plan, const ledger::StaffRights& staff, const RightsObservation& seen,
                UnixMillis now)
      : staff_(staff),
        seen_(seen),
        now_(now),
        workload_(plan.workload_with_rights()),
        control_(workload_ ? staff.control(workload_->name) : nullptr) {}

  RightsDecision decide(RightsMemory memory) && {
    out_.memory = std::move(memory);
    std::erase_if(out_.memory.tickets, [this](const auto& each) { return !staff_.grant(each.second); });
    if (!control_) out_.memory.strays.clear();
    for (const auto& [id, account] : seen_.holders) take_holder(id, account);
    const bool is_settled = seen_.complete_after && out_.revoke.empty();
    for (const auto& [ticket, grant] : staff_.grants()) {
      if (!grant.has_rights) continue;
      if (grant.is_open(now_)) {
        if (grant.account && !holds(grant)) out_.grant.insert(*grant.account);
      } else if (is_settled && grant.period.until <= seen_.complete_after) {
        const bool was_revoked = grant.granted_at != 0 && !holds(grant);
        log(grant, was_revoked ? Rights::kRevoked : Rights::kConfirmed);
      } else {
        out_.needs_check = true;
      }
    }
    if (control_) confirm(is_settled);
    return std::move(out_);
  }

 private:
  using Grant = ledger::StaffRights::Grant;
  using Rights = evidence::WorkloadRights;

  bool holds(const Grant& grant) const {
    return std::ranges::any_of(seen_.holders, [&](const auto& each) { return each.second == grant.account; });
  }
  void log(const Grant& grant, std::string_view result) {
    out_.entries.push_back({grant.period.workload, std::string(result), grant.ticket, grant.account});
  }
  void log(std::string_view result, const std::optional<Pseudonym>& account = {}) {
    out_.entries.push_back({workload_->name, std::string(result), {}, account});
  }

  void take_holder(const std::string& id, const std::optional<Pseudonym>& account) {
    if (workload_ && workload_->staff && std::ranges::binary_search(workload_->staff->except, id)) return;
    bool is_entitled = false;
    for (const auto& [ticket, grant] : staff_.grants()) {
      if (!grant.has_rights || !account || grant.account != account) continue;
      out_.memory.tickets[id] = ticket;
      if (!grant.is_open(now_)) continue;
      is_entitled = true;
      if (grant.granted_at == 0) log(grant, Rights::kGranted);
    }
    // An account that was erased during its ticket has lost its pseudonym, and its rights are no surprise.
    const bool had_ticket = out_.memory.tickets.contains(id);
    if (is_entitled || (!had_ticket && !control_)) return;
    out_.revoke.push_back(id);
    if (!had_ticket) take_stray(id, account);
  }

  void take_stray(const std::string& id, const std::optional<Pseudonym>& account) {
    const auto [stray, is_new] = out_.memory.strays.try_emplace(id, RightsMemory::Stray{account, now_});
    // The ports are closed until the first check, so these rights have not been used under the term.
    if (control_->awaited_since != 0) return;
    // The trustee can abandon a restore, which opens the ports. A snapshot's rights are therefore not excused for ever.
    const bool has_outlasted_restore =
        control_->unticketed_since == 0 && now_ >= stray->second.found_at + control_->confirm_within_ms;
    if (is_new ? !seen_.is_restored : has_outlasted_restore) log(Rights::kUnticketed, account);
  }

  void confirm(bool is_settled) {
    const bool is_due = control_->awaited_since != 0 || control_->unticketed_since != 0;
    if (!is_settled || control_->awaited_since >= seen_.complete_after) {
      out_.needs_check = out_.needs_check || is_due || !out_.memory.strays.empty();
      return;
    }
    for (const auto& each : std::exchange(out_.memory.strays, {})) log(Rights::kRevoked, each.second.account);
    if (is_due) log(Rights::kConfirmed);
  }

  const ledger::StaffRights& staff_;
  const RightsObservation& seen_;
  UnixMillis now_;
  const agreement::Workload* workload_;
  const ledger::StaffRights::Control* control_;
  RightsDecision out_;
};

}  // namespace

RightsDecision decide_rights(const agreement::Plan& plan, const ledger::StaffRights& staff,
                             const RightsObservation& seen, RightsMemory memory, UnixMillis now) {
  return RightsDecider(plan, staff, seen, now).decide(std::move(memory));
}

}  // namespace holdfast::trustee
