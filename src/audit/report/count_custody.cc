// Who held the data and the shares, and what needed attention, at the end of the period.
#include <fmt/format.h>

#include <boost/json.hpp>

#include "audit/report/counter.h"
#include "audit/report/staff.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "ledger/findings/findings.h"
#include "ledger/governance/custody_json.h"

namespace holdfast::report {

void Counter::count(const Heard& heard, const evidence::EscrowFetched&) {
  if (heard.within && parties_.contains(heard.entry.party)) ++backups_fetched_[heard.entry.party];
  upkeep(heard, fmt::format("{} fetched an encrypted backup", heard.entry.party));
}

void Counter::count(const Heard& heard, const evidence::HandoverStarted& started) {
  upkeep(heard, fmt::format("the successor, {}, may copy all data and keys", started.successor.to));
}

void Counter::count(const Heard& heard, const evidence::HandoverStopped& stopped) {
  upkeep(heard, fmt::format("the service moves to {} at {}", stopped.successor.to, stopped.successor.address));
}

void Counter::count(const Heard& heard, const evidence::WorkloadSaved& saved) {
  if (saved.result == evidence::WorkloadSaved::kSaved) return;  // These are routine, and the ledger has the last one.
  const bool is_final = saved.result == evidence::WorkloadSaved::kFinal;
  upkeep(heard, fmt::format("workload {}: {}", saved.workload, is_final ? "saved for a handover" : "failed"));
}

void Counter::count(const Heard& heard, const evidence::WorkloadRestored& restored) {
  upkeep(heard, fmt::format("workload {}, from {}snapshot {}", restored.workload,
                            restored.is_marked ? "the marked " : "", restored.snapshot));
}

void Counter::count(const Heard& heard, const evidence::WorkloadTested& tested) {
  upkeep(heard, fmt::format("workload {}: snapshot {} {}", tested.workload, tested.snapshot,
                            tested.is_proven ? "is proven" : tested.result));
}

void Counter::count(const Heard& heard, const evidence::EscrowRehearsed& rehearsed) {
  upkeep(heard, fmt::format("backup {} {}, as claimed by {}", rehearsed.backup, rehearsed.result, heard.entry.party));
}

void Counter::count(const Heard& heard, const evidence::RecoverySettled&) {
  upkeep(heard, fmt::format("{} accepted what a recovery lost, or could not match to people", heard.entry.party));
}

void Counter::count(const Heard& heard, const evidence::SubjectsRecreated& recreated) {
  upkeep(heard,
         fmt::format("{} used {} again, in {}", heard.entry.party,
                     counted(recreated.subjects, "erased person's id", "erased people's ids"), recreated.collection));
}

void Counter::add_custody(const ledger::Ledger& ledger, UnixMillis at) {
  if (!ledger.plan()) return;
  // The end of a period is exclusive, and limits often renew at exactly that time.
  const UnixMillis last = std::min(at, options_.period.until - 1);
  if (last >= options_.period.from)
    report_.attention = findings::to_json(findings::list(ledger, last, options_.period.from));
  report_.custody = ledger::custody_json(ledger, at);
  // A ticket that is open at the log's last entry lasts beyond it.
  add_staff_history(report_, ledger, std::max(last, options_.period.from));
  if (boost::json::value* const holders = report_.custody.if_contains("keyholders")) {
    for (boost::json::value& each : holders->as_array()) {
      const std::uint64_t fetched = backups_fetched_[json_string(each, "party")];
      each.as_object()["fetched"] = fetched;
    }
  }
}

void Counter::end_custody(const ledger::Ledger& ledger) {
  if (!ledger.plan()) return;
  if (newest_at_ < options_.period.until) return add_custody(ledger, newest_at_);
  // A gap that was declared after the period may have lost entries of the period.
  const boost::json::object latest = ledger::custody_json(ledger, newest_at_);
  if (const auto* const gaps = latest.if_contains("gaps")) report_.custody["gaps"] = *gaps;
}

}  // namespace holdfast::report
