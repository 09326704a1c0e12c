#include "ledger/governance/custody.h"

#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/signing/quorum.h"
#include "agreement/signing/succession.h"
#include "base/plain.h"
#include "base/retry.h"
#include "ledger/governance/document.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

using HolderRole = Custody::Holder::Role;

/// An adoption ends any handover, and continues or ends the trustee's time.
void adopt_holders(Custody& custody, const agreement::Plan& next, bool is_new_trustee, Custody::Backup adoption) {
  Custody::Holder named{HolderRole::trustee, adoption.entry, adoption.at};
  named.describe(next, next.trustee());
  for (Custody::Holder& each : custody.holders) {
    if (each.until != 0) continue;
    if (each.role == HolderRole::trustee && !is_new_trustee) {
      each.describe(next, next.trustee());
      continue;
    }
    each.until = adoption.at;
    each.took_over = each.role == HolderRole::successor && is_new_trustee && each.key == named.key;
    custody.key_epoch = adoption.entry;
  }
  if (is_new_trustee) custody.holders.push_back(std::move(named));
}

void adopt_snapshots(Custody::Snapshots& last, const agreement::Workload* was, const agreement::SnapshotTerms& terms,
                     UnixMillis at) {
  if (terms.test_every.count() == 0 || !was || !was->snapshots) {
    last.testable_since = 0;
  } else if (last.testable_since == 0 && last.saved.entry != 0) {
    last.testable_since = at;
  }
  if (!was || !was->snapshots) {
    last.since = at;
    last.new_release = 0;
  } else if (was->snapshots->keep < terms.keep || (terms.keeps_last && !was->snapshots->keeps_last)) {
    if (terms.keeps_last && was->snapshots->keeps_last) return;  // `keep` has not limited `saved` so far.
    const UnixMillis former = std::chrono::milliseconds(was->snapshots->keep).count();
    if (last.former_keep_ms == 0 || former < last.former_keep_ms) last.former_keep_ms = former;
  }
}

}  // namespace

void Custody::Holder::describe(const agreement::Plan& plan, agreement::PartyIndex index) {
  const agreement::Party& described = plan.parties[index];
  version = plan.hash;
  party = described.name;
  legal_name = described.legal_name;
  key = described.key ? described.key->text() : "";
  is_abroad = is_abroad || plan.is_abroad(index);
  std::vector<std::string> all;
  std::ranges::set_union(countries, described.countries, std::back_inserter(all));
  countries = std::move(all);
}

void Custody::adopt(const agreement::Plan* before, const agreement::Plan& next, std::uint32_t revision,
                    std::uint64_t entry, UnixMillis at) {
  if (before) {
    Change change{entry, at, before->parties[before->trustee()].name, next.parties[next.trustee()].name, {}};
    if (next.log && agreement::changes_log_key(*before, next)) change.log_key = next.log->text();
    change.is_handover = is_stopped && successor && successor->document == next.hash;
    if (change.former != change.trustee || !change.log_key.empty()) changes.push_back(std::move(change));
    if (const auto gap = agreement::new_gap(*before, next)) gaps.push_back({*gap, at, next.version, {}});
  }
  std::erase_if(keyholders, [&](const auto& each) { return !next.is_keyholder(each.first); });
  for (const agreement::Party& party : next.parties) {
    if (next.is_keyholder(party.name)) keyholders.emplace(party.name, Keyholder{at});
  }
  for (const agreement::Workload& workload : next.workloads) {
    const agreement::Workload* const was = before ? before->find_workload(workload.name) : nullptr;
    if (workload.snapshots) adopt_snapshots(snapshots[workload.name], was, *workload.snapshots, at);
  }
  adopt_holders(*this, next, !before || agreement::replaces_trustee(*before, next), {entry, at});
  successor.reset();
  is_stopped = false;
  checks_rollback = revision >= 3 && !next.witnesses.empty();
}

void Custody::hand_over(const evidence::Successor& to, const agreement::Plan& next, std::uint64_t entry,
                        UnixMillis at) {
  Holder named{HolderRole::successor, entry, at};
  named.describe(next, next.trustee());
  bool is_listed = false;
  for (Holder& each : holders) {
    if (each.role != HolderRole::successor) continue;
    if (each.version == named.version) {
      is_listed = true;
      each.until = 0;
    } else if (each.until == 0) {
      each.until = at;
      if (each.key != named.key) key_epoch = entry;
    }
  }
  if (!is_listed) holders.push_back(std::move(named));
  successor = to;
}

void Custody::take_fetch(const std::string& keyholder, Backup backup) {
  keyholders[keyholder].fetched = backup;
  // A rehearser may have opened a copy without reporting it.
  for (Holder& each : holders) {
    if (each.role != HolderRole::rehearser || each.is_current(backup.at) || each.is_rekeyed) continue;
    each.is_rekeyed = true;
    key_epoch = backup.entry;
  }
}

void Custody::take_rehearsal(const evidence::EscrowRehearsed& rehearsed, Backup entry) {
  for (Holder& each : holders) {
    if (each.role != HolderRole::rehearser || each.order != rehearsed.document) continue;
    each.reported = entry;
    each.backup = rehearsed.backup;
    each.has_passed = rehearsed.result == "passed";
    // A new key makes each keyholder fetch everything again, so an order that has ended causes that only once.
    if (!each.is_rekeyed) key_epoch = entry.entry;
    each.is_rekeyed = !each.is_current(entry.at);
  }
}

void Custody::take_release(std::string_view workload, std::uint32_t version) {
  if (const auto last = snapshots.find(workload); last != snapshots.end()) last->second.new_release = version;
}

void Custody::take_snapshot(const agreement::Plan& plan, const evidence::Event& event, Backup entry) {
  if (const auto* saved = std::get_if<evidence::WorkloadSaved>(&event)) {
    Snapshots& last = snapshots[saved->workload];
    last.new_release = 0;
    if (saved->result == evidence::WorkloadSaved::kFailed) {
      last.failed = entry;
    } else {
      last.saved = entry;
      last.former_keep_ms = 0;
      const agreement::Workload* const workload = plan.find_workload(saved->workload);
      if (last.testable_since == 0 && workload && workload->snapshots && workload->snapshots->test_every.count() != 0)
        last.testable_since = entry.at;
      last.is_final = saved->result == evidence::WorkloadSaved::kFinal;
    }
  } else if (const auto* restored = std::get_if<evidence::WorkloadRestored>(&event)) {
    Snapshots& last = snapshots[restored->workload];
    last.restored = entry;
    last.restored_snapshot = restored->snapshot;
  } else if (const auto* tested = std::get_if<evidence::WorkloadTested>(&event)) {
    Snapshots& last = snapshots[tested->workload];
    last.test = {entry, tested->snapshot, tested->result == "passed", tested->untested};
    if (tested->is_proven) {
      last.proven = {tested->snapshot, tested->snapshot == last.saved.entry ? last.saved.at : 0};
      last.proven_at = entry.at;
    } else if (!last.test.has_passed && tested->snapshot == last.proven.entry) {
      last.proven = {};
      last.proven_at = 0;
    }
  }
}

const Custody::Holder& Custody::trustee() const {
  const auto found = std::ranges::find(holders.rbegin(), holders.rend(), HolderRole::trustee, &Holder::role);
  HF_ASSERT(found != holders.rend());
  return *found;
}

const Custody::Holder* Custody::find_rehearsal(const Hash& order) const {
  const auto found = std::ranges::find_if(
      holders, [&](const Holder& each) { return each.role == HolderRole::rehearser && each.order == order; });
  return found == holders.end() ? nullptr : &*found;
}

std::unexpected<Error> service_moved(const std::string& address) {
  return fail(Code::unavailable, "handover.moved", address,
              "this trustee has handed the service over; connect to its successor at " + address +
                  ", with a certificate from the successor",
              kRetryNever);
}

std::optional<std::string> unmet_custody_quorum(const agreement::Plan& plan,
                                                std::vector<agreement::PartyIndex> signed_by) {
  if (agreement::meets(plan.change_agreement, plan, signed_by)) return {};
  std::erase(signed_by, plan.trustee());
  if (plan.change_trustee && agreement::meets(*plan.change_trustee, plan, signed_by)) return {};
  std::string signers = agreement::describe(plan, plan.change_agreement);
  if (plan.change_trustee) signers += ", or those of " + agreement::describe(plan, *plan.change_trustee);
  return signers;
}

Result<void> check_gap_quorum(const agreement::Plan& plan, std::vector<agreement::PartyIndex> signed_by) {
  const auto signers = unmet_custody_quorum(plan, std::move(signed_by));
  if (!signers) return {};
  return fail(Code::refused, "agreement.gap.quorum", "", "declaring a gap needs the signatures of " + *signers);
}

const Custody& Ledger::custody() const { return state_->custody; }

Result<void> Ledger::State::may_hand_over(const evidence::Successor& successor) const {
  constexpr std::size_t kAddressBytesMax = 300;
  const std::string& address = successor.address;
  if (!address.starts_with("https://") || address.size() > kAddressBytesMax || !is_plain_line(address)) {
    return fail(Code::invalid, "handover.address", "",
                "the successor's address must be a URL such as https://vault.example:8443");
  }
  HF_TRY(const Document next, read_document(documents, successor.document));
  HF_CHECK(agreement::check_succession(*plan, *next.plan, next.note));
  if (next.plan->parties[next.plan->trustee()].name == successor.to) return {};
  return fail(Code::refused, "handover.successor", shown(successor.to),
              "only the trustee that the signed version names can take over");
}

}  // namespace holdfast::ledger
