#include "analysis/custody_terms.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/checks/shares.h"
#include "agreement/signing/succession.h"
#include "agreement/span.h"
#include "analysis/danger.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;
using Kind = Change::Kind;

std::string declared_gap_text(const Gap& gap) {
  return fmt::format("a gap in the log: the first {} entries survive (root {}), and up to {} more are lost", gap.from,
                     to_base64(gap.root.view()), gap.to - gap.from);
}

/// The parties and countries that enough shares reach, each with one of its parties.
std::map<std::string, PartyIndex> escrow_openers(const Reach& reach) {
  const Plan& plan = *reach.plan;
  if (!plan.escrow) return {};
  std::map<std::string, PartyIndex> out, countries;
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    const auto party = static_cast<PartyIndex>(i);
    if (shares_reaching(plan, reach.spread, [&](PartyIndex each) { return each == party; }).can_open)
      out.emplace(quoted_parties(plan, {party}), party);
    for (const std::string& country : plan.parties[i].countries) countries.emplace(country, party);
  }
  for (const auto& [country, party] : countries) {
    const auto counts = find_control(plan.parties, {{country}, std::nullopt, kShareControl});
    if (shares_reaching(plan, reach.spread, [&](PartyIndex each) { return counts[each].counts(); }).can_open)
      out.emplace(country, party);
  }
  return out;
}

/// Fewer keyholders disclose less but also make a recovery harder, so no change of them is known only to close.
void compare_escrow(const Reach& before, const Reach& after, std::vector<Change>& out) {
  const Escrow was = before.plan->escrow.value_or(Escrow()), now = after.plan->escrow.value_or(Escrow());
  const std::string old_text = describe_keyholders(*before.plan), text = describe_keyholders(*after.plan);
  if (old_text != text) {
    out.push_back(unbound(Kind::alters,
                          fmt::format("{} can open an escrowed backup of all data; before: {}{}", text, old_text,
                                      before.plan->escrow ? ", who can still open the copies that exist" : ""),
                          now.line, was.line));
  }
  if (before.plan->escrow && after.plan->escrow && was.max_age != now.max_age) {
    out.push_back(term(now.max_age > was.max_age ? Kind::loosens : Kind::tightens,
                       fmt::format("an escrow copy is overdue after {}; before: {}", agreement::span_text(now.max_age),
                                   agreement::span_text(was.max_age)),
                       now.line, was.line));
  }
  const auto known = escrow_openers(before);
  for (const auto& [who, party] : escrow_openers(after)) {
    if (known.contains(who)) continue;
    out.push_back({Kind::opens, danger_of(Kind::opens, Level::clear, *after.plan, party),
                   fmt::format("enough shares reach {} to open an escrowed backup, with all data in the clear", who),
                   "", now.line, 0});
  }
}

std::string test_times(const SnapshotTerms& terms) {
  return terms.test_every.count() == 0 ? "only on request" : "every " + agreement::span_text(terms.test_every);
}

std::string snapshot_terms_text(const Plan& plan, const std::string& workload, const SnapshotTerms& terms) {
  return fmt::format(
      "workload '{}' has snapshots, taken every {}{}. Erased people stay in them for {}{}. Backups and a successor get "
      "all that it holds{}",
      workload, agreement::span_text(terms.every),
      terms.test_every.count() == 0 ? "" : " and tested " + test_times(terms), agreement::span_text(terms.keep),
      agreement::last_snapshot_text(terms.keeps_last),
      plan.escrow ? ", and so do a rehearser and " + describe_keyholders(plan) + " together" : "");
}

/// Fewer snapshots disclose less, but a recovery then loses more, so that is not known only to close.
void compare_snapshots(const Plan& before, const Plan& after, const Workload& workload, std::vector<Change>& out) {
  const Workload* const old = before.find_workload(workload.name);
  const std::optional<SnapshotTerms> was = old ? old->snapshots : std::nullopt, now = workload.snapshots;
  if (now && !was) {
    out.push_back({Kind::opens, danger_of(Kind::opens, Level::clear, after, after.trustee()),
                   snapshot_terms_text(after, workload.name, *now), "", now->line, 0});
  } else if (was && !now) {
    out.push_back(term(
        Kind::alters,
        fmt::format("workload '{}' no longer has snapshots, so its data does not move to a successor", workload.name),
        workload.line, was->line));
  }
  if (!was || !now) return;
  const auto compare = [&](Kind kind, std::string_view verb, std::chrono::seconds from, std::chrono::seconds to) {
    if (from == to) return;
    out.push_back(term(kind,
                       fmt::format("the snapshots of workload '{}' {} {}; before: {}", workload.name, verb,
                                   agreement::span_text(to), agreement::span_text(from)),
                       now->line, was->line));
  };
  compare(now->keep > was->keep ? Kind::loosens : Kind::destroys, "keep erased people for", was->keep, now->keep);
  compare(Kind::alters, "are taken every", was->every, now->every);
  if (was->keeps_last != now->keeps_last) {
    out.push_back(term(now->keeps_last ? Kind::loosens : Kind::destroys,
                       fmt::format("the last good snapshot of workload '{}' {}", workload.name,
                                   now->keeps_last ? "keeps erased people until a newer one replaces it"
                                                   : "is destroyed after 'keep', even without a newer one"),
                       now->line, was->line));
  }
  if (was->test_every == now->test_every) return;
  out.push_back(term(Kind::alters,
                     fmt::format("the snapshots of workload '{}' are tested {}; before: {}", workload.name,
                                 test_times(*now), test_times(*was)),
                     now->line, was->line));
}

}  // namespace

std::vector<std::string> custody_terms(const Plan& plan) {
  std::vector<std::string> out;
  if (plan.escrow) {
    out.push_back(fmt::format(
        "Backups are in escrow: {} can together read all data, without a log entry. A copy is overdue after {}. "
        "Deleting old copies rests on the keyholders' word.",
        describe_keyholders(plan), agreement::span_text(plan.escrow->max_age)));
  }
  for (const Workload& each : plan.workloads) {
    if (each.snapshots) out.push_back("The " + snapshot_terms_text(plan, each.name, *each.snapshots) + ".");
  }
  if (plan.gap) out.push_back("This version declares " + declared_gap_text(*plan.gap) + ".");
  return out;
}

void compare_custody(const Reach& before, const Reach& after, std::vector<Change>& out) {
  const Plan &old_plan = *before.plan, &plan = *after.plan;
  const Party &former = old_plan.parties[old_plan.trustee()], &trustee = plan.parties[plan.trustee()];
  if (replaces_trustee(old_plan, plan)) {
    out.push_back({Kind::opens, danger_of(Kind::opens, Level::clear, plan, plan.trustee()),
                   fmt::format("a new trustee holds all data: '{}' ({}); before: '{}' ({})", trustee.name,
                               fmt::join(trustee.countries, ", "), former.name, fmt::join(former.countries, ", ")),
                   "", trustee.line, former.line});
  }
  if (const auto gap = new_gap(old_plan, plan))
    out.push_back(unbound(Kind::alters, "this version declares " + declared_gap_text(*gap), 0, 0));
  compare_escrow(before, after, out);
  for (const Workload& each : plan.workloads) compare_snapshots(old_plan, plan, each, out);
  for (const Workload* const was : workloads_losing_snapshots(old_plan, plan)) {
    const Workload* const next = plan.find_workload(was->name);
    out.push_back(term(Kind::destroys,
                       fmt::format("{} workload '{}' destroys all its snapshots",
                                   next ? "removing 'snapshots' from" : "renaming or removing", was->name),
                       next ? next->line : 0, was->snapshots ? was->snapshots->line : 0));
  }
}

std::vector<const Workload*> workloads_losing_snapshots(const Plan& before, const Plan& after) {
  std::vector<const Workload*> out;
  for (const Workload& was : before.workloads) {
    const Workload* const next = after.find_workload(was.name);
    if (was.snapshots && !(next && next->snapshots)) out.push_back(&was);
  }
  return out;
}

std::vector<Finding> find_escrow_warnings(const Plan& plan) {
  std::vector<Finding> out;
  if (!plan.escrow) {
    if (!plan.change_trustee) return out;
    out.push_back({"analysis.escrow.missing", plan.parties[plan.trustee()].line, 1,
                   "'changes.trustee' can replace this trustee, but only the trustee has the data; add 'escrow'"});
    return out;
  }
  const Escrow& escrow = *plan.escrow;
  const auto others = std::ranges::count_if(escrow.keyholders, [&](PartyIndex each) { return each != plan.trustee(); });
  if (static_cast<std::uint32_t>(others) < escrow.threshold) {
    out.push_back({"analysis.escrow.threshold", escrow.line, 1,
                   "no backup can be opened without the trustee's share, so the escrow is useless if the trustee "
                   "refuses or is gone; add a keyholder"});
  }
  if (!plan.change_trustee) {
    out.push_back({"analysis.escrow.succession", escrow.line, 1,
                   "the agreement has an escrow, but does not say who can name a successor without the trustee; add "
                   "'trustee: {signed-by: …}' under 'changes'"});
  }
  return out;
}

}  // namespace holdfast::analysis
