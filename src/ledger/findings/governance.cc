// Findings about orders, tickets, agreements and releases.
#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/checks/channels.h"
#include "agreement/checks/decisions.h"
#include "agreement/party_names.h"
#include "agreement/sections/emergency.h"
#include "agreement/signing/powers.h"
#include "ledger/findings/collector.h"
#include "ledger/findings/renewals.h"
#include "ledger/governance/delegations.h"
#include "ledger/governance/tickets.h"

namespace holdfast::findings {
namespace {

constexpr UnixMillis kEndNoticeMs = 30 * kDayMs;

Parties reviewers_of(const Collector& out, const ledger::Ledger::Emergency& emergency) {
  Parties alone;
  for (std::size_t i = 0; i < out.plan.parties.size(); ++i) {
    if (agreement::check_review_quorum(out.plan, emergency.opened.signed_by, {static_cast<agreement::PartyIndex>(i)}))
      alone.push_back(out.plan.parties[i].name);
  }
  return alone.empty() ? out.signers(out.plan.change_agreement) : alone;
}

/// Adds the flow's recipient and clear fields to `values`, and returns the end of a sentence about them.
std::string describe_access(const agreement::Plan& plan, agreement::FlowIndex flow, Values& values) {
  const agreement::PartyIndex to = plan.flows[flow].to;
  values["to"] = plan.parties[to].name;
  std::string text = " to {to}";
  if (plan.is_abroad(to)) {
    values["abroad"] = joined(plan.parties[to].countries);
    text += " (abroad: {abroad})";
  }
  std::vector<std::string> clear;
  for (const agreement::Channel& channel : plan.channels) {
    if (channel.flow != flow || channel.kind != agreement::Channel::Kind::fields) continue;
    for (const agreement::Datum& datum : agreement::carried_by(plan, channel)) {
      if (datum.level == agreement::Level::clear && datum.kind == agreement::Datum::Kind::field)
        clear.push_back(agreement::name_of(plan, datum));
    }
  }
  if (clear.empty()) return text;
  values["clear"] = joined(clear);
  return text + ", with {clear} in the clear";
}

void add_emergencies(Collector& out) {
  const Parties overseers = out.overseers();
  for (const auto& each : out.ledger.emergencies()) {
    if (each.reviewed_at != 0) continue;
    const Incident opened = single(each.flow(), {each.opened.entry, each.opened.since});
    Values values{{"flow", each.flow()},
                  {"order", to_hex(each.opened.order.view())},
                  {"by", joined(each.opened.signed_by)},
                  {"until", to_rfc3339(each.until)},
                  {"releases", std::to_string(each.releases)}};
    const auto flow = out.plan.find_flow(each.flow());
    // A later version's terms do not say what left under an earlier one.
    const bool has_terms = flow && (each.stands(out.now) || out.ledger.adoptions().back().at <= each.opened.since);
    const std::string access = flow && has_terms ? describe_access(out.plan, *flow, values) : "";
    if (flow && each.stands(out.now)) {
      out.add(
          "emergency.open", Severity::critical, opened, overseers,
          "An emergency opens flow {flow}" + access + ", until {until} (declared by {by}; {releases release} so far).",
          values);
    } else {
      out.add("emergency.unreviewed", Severity::warning, opened, reviewers_of(out, each),
              "An emergency needs a review: it opened flow {flow}" + access +
                  ", until {until} (declared by {by}; {releases release}).",
              values);
    }
  }
  for (const Incident& each : out.incidents(Kind::review)) {
    const bool is_overseen = std::ranges::find_first_of(overseers, each.signed_by) != overseers.end();
    out.add("emergency.reviewed", is_overseen ? Severity::info : Severity::warning, each,
            is_overseen ? Parties() : overseers,
            "The emergency declared by {by} on flow {flow} had {releases release}, and was reviewed by {reviewers}.",
            {{"flow", each.name},
             {"by", each.detail},
             {"reviewers", joined(each.signed_by)},
             {"releases", std::to_string(each.number)}});
  }
}

void add_tickets(Collector& out) {
  for (const auto& each : out.ledger.tickets()) {
    const agreement::Request* const terms = out.plan.ticket_terms(each.flow, each.opens());
    if (!terms || !each.waits(out.now)) continue;
    const std::string number = std::to_string(each.number);
    const std::uint64_t entry = each.number < ledger::kAboveAnyIndex ? each.number : 0;
    out.add("ticket.waiting", Severity::warning, single(number, {entry, each.asked_at}),
            {out.plan.parties[terms->approver].name},
            "Ticket {ticket} of {party} for {flow} needs a decision by {until}.",
            {{"ticket", number}, {"flow", each.flow}, {"party", each.party}, {"until", to_rfc3339(each.until)}});
  }
}

void add_suspensions(Collector& out) {
  const auto add = [&out](const Incident& each) -> Finding& {
    return out.add("suspension.ordered", Severity::warning, each, each.signed_by,
                   "An order by {by} suspended {target}.",
                   {{"target", each.name}, {"order", each.detail}, {"by", joined(each.signed_by)}});
  };
  const auto standing = out.ledger.suspensions(out.now);
  for (const auto& each : standing) {
    if (each.says.does != ledger::Order::Does::suspend) continue;
    add({{each.entry, each.since}, {}, ledger::order_target(each.says), to_hex(each.order.view()), 0, each.signed_by});
  }
  for (const Incident& each : out.incidents(Kind::suspension)) {
    if (!std::ranges::binary_search(standing, each.first.entry, {}, &ledger::Ledger::Suspension::entry))
      resolve(add(each));
  }
  for (const Incident& each : out.incidents(Kind::resumption)) {
    out.add("suspension.lifted", Severity::info, each, {}, "An order by {by} lifted a suspension of {target}.",
            {{"target", each.name}, {"by", joined(each.signed_by)}});
  }
  for (const Incident& each : out.incidents(Kind::revocation)) {
    out.add("certificate.revoked", Severity::info, each, {}, "An order by {by} revoked {target}.",
            {{"target", each.name}, {"by", joined(each.signed_by)}});
  }
}

void add_delegations(Collector& out) {
  for (const Incident& each : out.incidents(Kind::delegation)) {
    const auto order = ledger::Order::parse(each.detail);
    if (!order) continue;
    Finding& added = out.add("staff.delegated", Severity::info, single(each.name, each.first), {},
                             "{party} delegated powers to the key {key} until {until}: {powers}.",
                             {{"party", each.name},
                              {"key", ledger::short_key(order->name)},
                              {"powers", joined(agreement::power_names(order->powers))},
                              {"until", to_rfc3339(order->until.value_or(0))}});
    const ledger::Delegation* const current = out.ledger.delegations().find(order->name, out.now);
    if (!current || current->given.entry != each.first.entry) resolve(added);
  }
}

void add_adoptions(Collector& out) {
  for (const Incident& each : out.incidents(Kind::adoption)) {
    out.add("agreement.adopted", Severity::info, each, {}, "Version {version} of the agreement came into force.",
            {{"version", std::to_string(each.number)}});
  }
  for (const Incident& each : out.incidents(Kind::replaced_key)) {
    out.add("key.replaced", Severity::critical, each, {each.name},
            "The key of {party} was replaced without its signature, so it should confirm that {key} is its own.",
            {{"party", each.name}, {"key", each.detail}});
  }
}

void add_undecided(Collector& out) {
  const std::size_t count = agreement::list_undecided(out.plan).size();
  if (count == 0) return;
  const std::string version = std::to_string(out.plan.version);
  out.add("agreement.undecided", Severity::warning, single(version, {0, out.ledger.adoptions().back().at}),
          out.signers(out.plan.change_agreement),
          "Version {version} of the agreement neither has nor waives {count protection}, so the next version must "
          "decide; 'holdfast agreement check' lists what is open.",
          {{"version", version}, {"count", std::to_string(count)}});
}

/// `flow` is empty for the agreement's own end.
void add_end(Collector& out, const std::string& flow, const std::optional<agreement::Until>& until) {
  if (!until || out.now < until->ends() - kEndNoticeMs) return;
  const bool has_ended = out.now >= until->ends();
  const Incident end = single(flow, {0, until->ends() - (has_ended ? 0 : kEndNoticeMs)});
  const Parties signers = out.signers(out.plan.change_agreement);
  Values values{{"until", until->text()}};
  if (!flow.empty()) values["flow"] = flow;
  if (!has_ended) values[kReminderValue] = reminder_step(until->ends() - out.now);
  const std::string remedy = "; to extend it, run 'holdfast agreement propose FILE' with a later 'until'.";
  if (flow.empty() && has_ended) {
    out.add("agreement.ended", Severity::critical, end, signers,
            "The agreement ended on {until}, so its flows are closed until a new version is adopted" + remedy, values);
  } else if (flow.empty()) {
    out.add("agreement.ending", Severity::warning, end, signers, "The agreement's last day is {until}" + remedy,
            values);
  } else if (!has_ended) {
    out.add("flow.ending", Severity::warning, end, signers, "The last day of flow {flow} is {until}" + remedy, values);
  } else if (out.is_recent(end.first.at)) {
    out.add("flow.ended", Severity::info, end, {}, "Flow {flow} ended on {until}.", values);
  }
}

Values release_values(const agreement::Plan& plan, const std::string& name, std::uint64_t version) {
  return {
      {"what", plan.find_workload(name) ? "workload" : "module"}, {"name", name}, {"version", std::to_string(version)}};
}

void add_submission(Collector& out, const ledger::Ledger::SubmittedModule& module) {
  const auto& quorum = out.plan.release_quorum(module.module);
  const auto last = out.ledger.module_releases().find(module.module);
  if (!quorum || (last != out.ledger.module_releases().end() && module.version <= last->second.used)) return;
  // Signatures are not logged before the release, so only the submitter's is known.
  Parties parties = out.signers(*quorum);
  std::erase(parties, module.party);
  for (const std::string& party : agreement::names_of(out.plan, out.plan.release_seen_by(module.module))) {
    if (std::ranges::count(module.shown_to, party) + std::ranges::count(parties, party) == 0) parties.push_back(party);
  }
  if (parties.empty()) parties.push_back(module.party);
  const std::string hash = to_hex(module.hash.view());
  Values values = release_values(out.plan, module.module, module.version);
  values.insert({{"hash", hash}, {"by", module.party}});
  Finding& added =
      out.add("release.waiting", Severity::warning, single(hash, {0, module.at}), parties,
              "Version {version} of {what} {name}, submitted by {by}, is waiting for its release.", values);
  if (const Incident* const submitted = out.ledger.incidents().newest(Kind::submission, hash))
    added.entries = {submitted->first.entry};
}

}  // namespace

void collect_governance(Collector& out) {
  add_emergencies(out);
  add_tickets(out);
  add_suspensions(out);
  add_delegations(out);
  add_adoptions(out);
  add_undecided(out);
  add_end(out, "", out.plan.until);
  for (const agreement::Flow& flow : out.plan.flows) add_end(out, flow.name, flow.until);
  for (const auto& each : out.ledger.submitted_modules()) add_submission(out, each.second);
  for (const Incident& each : out.incidents(Kind::release)) {
    out.add("release.new", Severity::info, each, {}, "Version {version} of {what} {name} was released.",
            release_values(out.plan, each.name, each.number));
  }
}

}  // namespace holdfast::findings
