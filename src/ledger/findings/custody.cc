// Findings about escrow, snapshots, trustees and the log itself.
#include <algorithm>

#include "ledger/findings/collector.h"
#include "ledger/governance/deadlines.h"

namespace holdfast::findings {
namespace {

using Holder = ledger::Custody::Holder;

void add_escrow(Collector& out) {
  for (const auto& [name, holder] : out.ledger.custody().keyholders) {
    const UnixMillis due = ledger::escrow_due(out.plan, name, holder);
    if (out.now <= due) continue;
    out.add("escrow.overdue", Severity::warning, single(name, {holder.stored.entry, due}), {name},
            "The escrow copy of {party} has been overdue since {due}.", {{"party", name}, {"due", to_rfc3339(due)}});
  }
}

/// It begins at half of `keep`, or when the next snapshot is overdue if that is later. At least a quarter is then left.
void add_expiry(Collector& out, const std::string& name, const ledger::Custody::Snapshots& last) {
  const agreement::Workload* const workload = out.plan.find_workload(name);
  if (!workload || !workload->snapshots || last.saved.entry == 0 || last.saved.at < last.since ||
      ledger::is_last_kept(*workload->snapshots, last))
    return;
  const UnixMillis keep = ledger::snapshot_keep_ms(*workload->snapshots, last), expires = last.saved.at + keep;
  const UnixMillis from =
      std::clamp(ledger::snapshot_due(out.ledger, name, last), expires - keep / 2, expires - keep / 4);
  if (out.now <= from) return;
  out.add("snapshot.expiring", Severity::critical, single(name, {last.saved.entry, from}), out.trustee(),
          out.now < expires
              ? "The last good snapshot of workload {workload} expires by {until}, and its data then has no backup."
              : "The last good snapshot of workload {workload} expired by {until}, so its data has no backup.",
          {{"workload", name}, {"until", to_rfc3339(expires)}, {"state", out.now < expires ? "kept" : "expired"}});
}

void add_snapshots(Collector& out) {
  for (const auto& [name, last] : out.ledger.custody().snapshots) {
    add_expiry(out, name, last);
    if (const UnixMillis due = ledger::snapshot_test_due(out.plan, name, last); out.now > due) {
      out.add("snapshot.untested", Severity::warning, single(name, {last.test.logged.entry, due}), out.trustee(),
              "A test restore of workload {workload} has been overdue since {due}.",
              {{"workload", name}, {"due", to_rfc3339(due)}});
    }
    const UnixMillis due = ledger::snapshot_due(out.ledger, name, last);
    if (out.now <= due) continue;
    out.add("snapshot.overdue", Severity::warning, single(name, {last.saved.entry, due}), out.trustee(),
            "A snapshot of workload {workload} has been overdue since {due}.",
            {{"workload", name}, {"due", to_rfc3339(due)}});
  }
  for (const Incident& each : out.incidents(Kind::snapshot_failed)) {
    out.add("snapshot.failed", Severity::warning, each, out.trustee(),
            "An attempt to save workload {workload} gave no good snapshot at {last}.",
            {{"workload", each.name}, {"last", to_rfc3339(each.last.at)}})
        .reported_by = "gateway";
  }
  for (const Incident& each : out.incidents(Kind::release_unsaved)) {
    out.add("snapshot.missed", Severity::warning, each, out.trustee(),
            "Version {version} of workload {workload} went ahead without a good snapshot of the data just before it.",
            {{"workload", each.name}, {"version", std::to_string(each.number)}})
        .reported_by = "gateway";
  }
}

void add_snapshot_restores(Collector& out) {
  for (const Incident& each : out.incidents(Kind::snapshot_test_failed)) {
    out.add("snapshot.unrestorable", Severity::warning, each, out.trustee(),
            "A test restore of snapshot {snapshot} of workload {workload} failed at {last}.",
            {{"workload", each.name}, {"snapshot", std::to_string(each.number)}, {"last", to_rfc3339(each.last.at)}})
        .reported_by = "gateway";
  }
  for (const Incident& each : out.incidents(Kind::snapshot_restored)) {
    out.add("snapshot.restored", Severity::warning, each, out.overseers(),
            each.detail.empty() ? "Workload {workload} was restored from snapshot {snapshot}, which can contain people "
                                  "who were erased since."
                                : "Workload {workload} was restored from the marked snapshot {snapshot}, which can "
                                  "lack files, and contain people who were erased since.",
            {{"workload", each.name},
             {"snapshot", std::to_string(each.number)},
             {"state", each.detail.empty() ? "good" : "marked"}})
        .reported_by = "gateway";
  }
}

void add_rehearsal(Collector& out, const Holder& holder) {
  if (out.is_recent(holder.since)) {
    out.add("rehearsal.allowed", Severity::info, single(holder.party, {holder.entry, holder.since}), {},
            "{party} was allowed to open a backup of all data for a rehearsal until {until}.",
            {{"party", holder.party}, {"until", to_rfc3339(holder.until)}});
  }
}

void add_handover(Collector& out, const Holder& holder) {
  if (holder.until != 0 && !out.is_recent(holder.until)) return;
  Incident started = single(holder.party, {holder.entry, holder.since});
  started.resolved_at = holder.until;
  out.add("handover.started", Severity::warning, started, out.overseers(),
          "A handover started, which lets {to} copy all data and keys.", {{"to", holder.party}});
}

void add_holders(Collector& out) {
  const ledger::Custody& custody = out.ledger.custody();
  for (const Holder& each : custody.holders) {
    if (each.role == Holder::Role::rehearser) add_rehearsal(out, each);
    if (each.role == Holder::Role::successor) add_handover(out, each);
  }
  for (const Incident& each : out.incidents(Kind::rehearsal_failed)) {
    out.add("rehearsal.failed", Severity::warning, each, out.trustee(),
            "{party} reported that a rehearsal of recovery from backup {backup} failed.",
            {{"party", each.detail}, {"backup", std::to_string(each.number)}});
  }
  for (const ledger::Custody::Change& each : custody.changes) {
    if (!out.is_recent(each.at)) continue;
    const Incident change = single("", {each.entry, each.at});
    if (std::ranges::count(custody.holders, each.entry, &Holder::entry) > 0) {
      out.add("trustee.changed", each.is_handover ? Severity::warning : Severity::critical, change, out.overseers(),
              each.is_handover ? "{trustee} took over from {former} as the trustee, by a handover."
                               : "{trustee} took over from {former} as the trustee, without a handover.",
              {{"former", each.former}, {"trustee", each.trustee}, {"handover", each.is_handover ? "true" : "false"}});
    }
    if (each.log_key.empty()) continue;
    out.add("log.rekeyed", Severity::warning, change, out.overseers(), "The log is now signed with the key {key}.",
            {{"key", each.log_key}});
  }
}

void add_losses(Collector& out) {
  for (const Incident& each : out.incidents(Kind::restore)) {
    out.add("log.restored", Severity::warning, each, out.overseers(),
            "The server started from a backup at {at}, so entries written after that backup may be missing.",
            {{"at", to_rfc3339(each.first.at)}});
  }
  for (const ledger::Custody::DeclaredGap& each : out.ledger.custody().gaps) {
    if (!out.is_recent(each.at)) continue;
    out.add("log.gap", Severity::critical, single("", {each.gap.from, each.at}), out.overseers(),
            "The parties declared the loss of up to {count} of the log's entries, which may have undone erasures or "
            "restrictions.",
            {{"from", std::to_string(each.gap.from)},
             {"to", std::to_string(each.gap.to)},
             {"count", std::to_string(each.gap.to - each.gap.from)}});
  }
}

}  // namespace

void add_lost_snapshots(std::vector<Finding>& findings, const ledger::Ledger& ledger, UnixMillis now,
                        const std::function<bool(std::uint64_t snapshot)>& is_missing) {
  const agreement::Plan& plan = *ledger.plan();
  for (const auto& [name, last] : ledger.custody().snapshots) {
    const agreement::Workload* const workload = plan.find_workload(name);
    if (!workload || !workload->snapshots || last.saved.entry == 0 || last.saved.at < last.since ||
        !is_missing(last.saved.entry))
      continue;
    if (!ledger::is_last_kept(*workload->snapshots, last) &&
        now - last.saved.at >= ledger::snapshot_keep_ms(*workload->snapshots, last))
      continue;
    findings.push_back(make("snapshot.lost", Severity::critical, single(name, {last.saved.entry, last.saved.at}),
                            {plan.parties[plan.trustee()].name},
                            "The store has lost snapshot {snapshot}, the last good one of workload {workload}.",
                            {{"workload", name}, {"snapshot", std::to_string(last.saved.entry)}}));
    findings.back().reported_by = "trustee";
  }
  sort(findings);
}

void collect_custody(Collector& out) {
  add_escrow(out);
  add_snapshots(out);
  add_snapshot_restores(out);
  add_holders(out);
  add_losses(out);
}

}  // namespace holdfast::findings
