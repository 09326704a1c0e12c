// Findings about erasures, refusals, limits and workloads.
#include <algorithm>

#include "ledger/findings/collector.h"
#include "ledger/governance/conditions.h"
#include "ledger/limits/window.h"
#include "ledger/modules/workloads.h"

namespace holdfast::findings {
namespace {

void add_unfinished_erasures(Collector& out) {
  Incident late;
  for (const auto& [subject, asked] : out.ledger.incidents().erasures()) {
    const ledger::LogPosition due{asked.entry, asked.at + kHourMs};
    if (out.now < due.at) continue;
    if (late.number++ == 0 || due.entry < late.first.entry) late.first = due;
    late.last.entry = std::max(late.last.entry, due.entry);
  }
  if (late.number == 0) return;
  // Which request is still open is private, and its time would identify it.
  if (!out.sees(Access::private_parts)) late.first = late.last = {0, out.now - out.now % kDayMs};
  out.add("erasure.unfinished", Severity::critical, late, out.trustee(),
          "The trustee has not completed {count erasure} requested more than an hour ago.",
          {{"count", std::to_string(late.number)}});
}

void add_overdue_notices(Collector& out) {
  const auto add = [&out](const Incident& late) -> Finding& {
    return out.add("erasure.overdue", Severity::warning, late, {late.name},
                   "{party} has not acknowledged {count erasure notice} in time, starting at {due}.",
                   {{"party", late.name}, {"count", std::to_string(late.number)}, {"due", to_rfc3339(late.first.at)}});
  };
  for (const ledger::NoticeBacklog& each : out.ledger.notices().backlogs(out.now)) {
    if (each.overdue == 0) continue;
    // The id stays while the party works through its backlog.
    const Incident* const known = out.ledger.incidents().newest(Kind::late_notices, each.party);
    Finding& added = add({{0, known && known->is_open ? known->first.at : each.due}, {}, each.party, "", each.overdue});
    const ledger::Notice& oldest = out.ledger.notices().waiting(each.party).front();
    if (out.sees(Access::private_parts) && oldest.due <= out.now) added.entries = {oldest.entry};
  }
  for (const Incident& each : out.incidents(Kind::late_notices)) {
    if (!each.is_open) add(each);
  }
}

void add_outcomes(Collector& out, Kind kind, const std::string& name, const std::string& claim) {
  const bool has_count = out.sees(Access::private_parts);
  for (const Incident& each : out.incidents(kind)) {
    if (out.ledger.is_partial() && !out.is_recent(each.last.at)) continue;
    Values values{{"party", each.name}};
    if (has_count) values["count"] = std::to_string(each.number);
    Finding& added = out.add(name, Severity::warning, each, {each.name},
                             claim + (has_count ? " {count erasure}." : " one or more erasures."), values);
    if (out.plan.is_mirror(each.name)) added.reported_by = "mirror";
  }
}

Finding& add_mirror_condition(Collector& out, const Incident& each) {
  Values values{{"party", each.detail}, {"trustee", out.trustee().front()}};
  const auto add = [&](const char* kind, std::string_view text) -> Finding& {
    Parties parties = out.trustee();
    if (parties.front() != each.detail) parties.push_back(each.detail);
    return out.add(kind, Severity::warning, each, std::move(parties), text, values);
  };
  if (each.name == ledger::conditions::kFailingErasure)
    return add("erasure.failing", "The mirror of {party} cannot erase somebody in the app, and its output says why.");
  if (each.name == ledger::conditions::kWithheldPeople) {
    return add("mirror.withholding",
               "The server withholds people whose accounts the app of {party} has lost, until the pauses in 'holdfast "
               "mirror status --as {trustee}' are decided.");
  }
  if (each.name == ledger::conditions::kErasureByHand) {
    return add("erasure.manual",
               "Somebody must delete an erased person in the app of {party} by hand, and 'holdfast mirror status "
               "--erasures --as {trustee}' says whom.");
  }
  if (each.name == ledger::conditions::kRolledBack) {
    return add("mirror.rolled-back",
               "The disk of the app of {party} has gone back in time, so later writes are lost and later "
               "erasures run again; then run 'holdfast mirror confirm rolled-back 1 --as {trustee}'.");
  }
  if (each.name == "returned") {
    return add("erasure.returned",
               "The app of {party} has erased people's accounts again, so delete them there, or if they are new "
               "sign-ups, run 'holdfast mirror confirm returned COUNT --as {trustee}'.");
  }
  values["pause"] = each.name;
  return add("mirror.paused",
             "The mirror of {party} waits for a decision, which 'holdfast mirror status --as {trustee}' explains and "
             "'holdfast mirror confirm {pause} COUNT --as {trustee}' makes.");
}

void add_conditions(Collector& out) {
  for (const Incident& each : out.incidents(Kind::condition)) {
    if (each.name == ledger::conditions::kOverdueBackup) {
      out.add(
          "backup.overdue", Severity::warning, each, out.trustee(),
          "The trustee is late in taking a checked backup or deleting an old one, and 'holdfast doctor' says which.",
          {});
      continue;
    }
    if (each.name == ledger::conditions::kFailingMirror) {
      out.add("mirror.failing", Severity::warning, each, out.trustee(),
              "The mirror cannot copy the app's data or does not report, so erasures may not reach the app; see "
              "'holdfast mirror status'.",
              {});
      continue;
    }
    if (each.name == ledger::conditions::kUnwatchedRights) continue;  // collect_staff has it.
    if (each.name != ledger::conditions::kUnsettledRecovery) {
      add_mirror_condition(out, each).reported_by = "mirror";
      continue;
    }
    out.add("recovery.unsettled", Severity::warning, each, out.trustee(),
            "After a restore, flows withhold everybody whose requests may be lost, until the trustee repeats those "
            "and runs 'holdfast store settle'.",
            {});
  }
}

void add_refusals(Collector& out) {
  const auto refused = [](const Incident& each, const char* rest) {
    const char* const who = each.name.empty()        ? "callers outside the agreement"
                            : each.name == "subject" ? "subjects"
                                                     : "{party}";
    return std::string("The server refused {count request} of ") + who + rest;
  };
  const auto values = [](const Incident& each, const char* detail) -> Values {
    return {{"party", each.name},
            {"count", std::to_string(each.number)},
            {detail, each.detail},
            {"last", to_rfc3339(each.last.at)}};
  };
  for (const Incident& each : out.incidents(Kind::refusals)) {
    out.add("refusals.burst", Severity::warning, each, out.overseers(),
            refused(each, " in a burst, the last at {last} with the code '{reason}'."), values(each, "reason"));
  }
  for (const Incident& each : out.incidents(Kind::limit_refusals)) {
    out.add("limit.refused", Severity::warning, each, out.overseers(),
            refused(each, each.detail.empty() ? " because a limit was reached, the last at {last}."
                                              : " because flow {flow} had reached a limit, the last at {last}."),
            values(each, "flow"));
  }
}

void add_budget(Collector& out, const ledger::Ledger::Budget& budget, UnixMillis since) {
  const bool is_reached = budget.spent >= budget.amount;
  if (budget.spent == 0 || budget.spent < budget.amount - budget.amount / 10) return;
  out.add(is_reached ? "limit.reached" : "limit.near", is_reached ? Severity::warning : Severity::info,
          single(budget.limit, {0, since}), is_reached ? out.overseers() : Parties(),
          is_reached ? "The limit {limit} ({text}) is used up until {renews}."
                     : "The limit {limit} ({text}) is nearly used up, at {spent} of {amount}.",
          {{"limit", budget.limit},
           {"text", budget.text},
           {"spent", std::to_string(budget.spent)},
           {"amount", std::to_string(budget.amount)},
           {"renews", to_rfc3339(budget.renews_at)}});
}

void add_limits(Collector& out) {
  const auto budgets = out.ledger.budgets(out.now);
  for (std::size_t i = 0; i < budgets.size(); ++i) {
    // A rolling limit has no start, so it is a new finding in each calendar unit of its window.
    add_budget(out, budgets[i], ledger::calendar_window(out.plan.limits[i].window, out.now).start);
  }
  if (!out.sees(Access::private_parts)) return;
  for (const agreement::Workload& workload : out.plan.workloads) {
    for (const agreement::Destination& each : workload.destinations) {
      const ledger::Window window = ledger::calendar_window(each.limit.window, out.now);
      if (out.ledger.workloads().left(workload.name, each, out.now) > 0) continue;  // See add_borders.
      add_budget(out,
                 {"workload:" + workload.name + "/" + each.name, each.limit.text, each.limit.bytes, each.limit.bytes,
                  window.end},
                 window.start);
    }
  }
}

/// A workload can spell data in its counts, and findings travel by mail, so they have no number that it controls.
void add_borders(Collector& out) {
  for (const Incident& each : out.incidents(Kind::blocked)) {
    // Only the private parts show whether the workload or a visitor was refused.
    const bool is_outbound = !each.detail.empty() && each.detail != ledger::blocked_runs::kAll;
    if (!each.detail.empty() && is_outbound != out.sees(Access::private_parts)) continue;
    out.add("workload.blocked", Severity::warning, each, out.overseers(),
            is_outbound ? "Workload {workload} tried to reach something that is not agreed, and its gateway blocked "
                          "the attempts, the last by {last} ('holdfast workload list' shows them)."
                        : "The gateway of workload {workload} blocked connection attempts of the workload or of "
                          "visitors, the last by {last}.",
            {{"workload", each.name},
             {"last", to_rfc3339(each.last.at)},
             {"state", is_outbound ? "outbound" : "unknown"}})
        .reported_by = "gateway";
  }
  for (const Incident& each : out.incidents(Kind::border_failed)) {
    out.add("border.failed", Severity::critical, each, out.trustee(),
            "The border check of workload {workload} failed at {last}, so data could leave without a log entry.",
            {{"workload", each.name}, {"last", to_rfc3339(each.last.at)}});
  }
}

void add_workload_accesses(Collector& out) {
  for (const Incident& each : out.incidents(Kind::workload_access)) {
    const Values values{{"workload", each.name}, {"last", to_rfc3339(each.last.at)}};
    if (each.detail == evidence::WorkloadAccessed::kLoad) {
      out.add("workload.load", Severity::warning, each, out.overseers(),
              "The trustee began to load existing data into workload {workload} at {last}.", values);
    } else {
      out.add("workload.exec", Severity::warning, each, out.overseers(),
              "The trustee ran a command in workload {workload} at {last}, which could read or change its data.",
              values);
    }
  }
}

}  // namespace

void collect_data(Collector& out) {
  if (!out.ledger.is_partial()) add_overdue_notices(out);
  if (out.sees(Access::totals)) {
    add_unfinished_erasures(out);
    add_limits(out);
  }
  add_outcomes(out, Kind::incomplete, "erasure.incomplete", "{party} reported that it could not complete");
  add_outcomes(out, Kind::residue, "erasure.residue", "{party} reported that personal data remained after");
  add_outcomes(out, Kind::unchecked, "erasure.unchecked", "{party} did not check what remained in the app after");
  add_conditions(out);
  add_refusals(out);
  add_borders(out);
  add_workload_accesses(out);
}

}  // namespace holdfast::findings
