#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "agreement/checks/channels.h"
#include "agreement/checks/control.h"
#include "agreement/checks/shares.h"
#include "agreement/checks/spread.h"
#include "agreement/checks/workload_channels.h"
#include "agreement/syntax/draft.h"

namespace holdfast::agreement {
namespace {

/// A field of a broader category than the prohibited one may hold what is prohibited, so it counts as holding it.
bool concerns(const Prohibition& prohibition, std::string_view category) {
  return covers(prohibition.category, category) || covers(category, prohibition.category);
}

/// Whom a prohibition is about, looked up once for all outlets.
class Target {
 public:
  Target(const Prohibition& prohibition, const Plan& plan)
      : concern_{prohibition.countries, prohibition.party, prohibition.control_at},
        controls_(find_control(plan.parties, concern_)) {}

  /// The nearest of the target that what `to` gets comes to; whoever operates, owns or is shared with included.
  std::optional<PartyIndex> nearest(PartyIndex to, const Spread& spread) const {
    for (const PartyIndex party : spread.from(to)) {
      if (controls_[party].counts()) return party;
    }
    return std::nullopt;
  }
  bool has(PartyIndex party) const { return controls_[party].counts(); }
  std::string name(const Plan& plan) const {
    if (concern_.party) return "party '" + plan.parties[*concern_.party].name + "'";
    return fmt::format("{}", fmt::join(concern_.countries, ", "));
  }
  /// What makes it come there, behind a semicolon: "; 'desk' may pass it on to 'maker'; 'maker' is in CN (line 7)".
  /// Empty when nothing needs to be said.
  std::string way(PartyIndex to, PartyIndex nearest, const Plan& plan, const Spread& spread) const {
    std::string out;
    for (const Step& step : spread.path(to, nearest)) out += "; " + describe(plan.parties, step);
    const Control::Why why = controls_[nearest].why;
    // Where the recipient is stands beside its name already.
    if (why == Control::Why::itself || (nearest == to && why == Control::Why::located)) return out;
    return out + "; " + explain_control(plan.parties, concern_, controls_, nearest);
  }

 private:
  Concern concern_;
  std::vector<Control> controls_;
};

/// "'desk' (line 9: US)".
std::string place_of(const Party& party) {
  return fmt::format("'{}' (line {}: {})", party.name, party.line, fmt::join(party.countries, ", "));
}

std::string most_allowed(Level allowed) {
  if (allowed == Level::nothing) return "forbids it in every form";
  return fmt::format("allows no more than {}", to_string(allowed));
}

void add_broken(const Prohibition& prohibition, const Target& target, PartyIndex nearest, const Spread& spread,
                const Outlet& outlet, Draft& draft) {
  const Plan& plan = draft.plan;
  const Flow& flow = plan.flows[outlet.flow];
  const Field& field = plan.collections[outlet.collection].fields[outlet.field];
  const bool broader = !covers(prohibition.category, field.category);
  draft.findings.add(
      "agreement.prohibition.broken", outlet.at,
      fmt::format("{} can reach {}: flow '{}' (line {}) {} ({}), to {}; the prohibition of '{}' on line {} {}{}{}",
                  field.category, target.name(plan), flow.name, flow.line, outlet.how, to_string(outlet.level),
                  place_of(plan.parties[flow.to]), prohibition.category, prohibition.line,
                  most_allowed(prohibition.allowed), target.way(flow.to, nearest, plan, spread),
                  broader ? fmt::format("; the field's category is the broader '{}', so give it a narrower one if it "
                                        "does not contain '{}'",
                                        field.category, prohibition.category)
                          : ""));
}

void add_uncounted(const Prohibition& prohibition, const Target& target, PartyIndex nearest, const Spread& spread,
                   const Outlet& outlet, Draft& draft) {
  const Plan& plan = draft.plan;
  const Flow& flow = plan.flows[outlet.flow];
  draft.findings.add(
      "agreement.prohibition.broken", outlet.at,
      fmt::format(
          "{} of any number of subjects can reach {}: flow '{}' (line {}) {}, to {}; the prohibition of '{}' on line "
          "{} allows {}, and data released through a product cannot be counted{}",
          plan.collections[outlet.collection].fields[outlet.field].category, target.name(plan), flow.name, flow.line,
          outlet.how, place_of(plan.parties[flow.to]), prohibition.category, prohibition.line, prohibition.limit->text,
          target.way(flow.to, nearest, plan, spread)));
}

/// Where a datum of a channel is judged.
enum class Judged : std::uint8_t {
  elsewhere,  ///< by the checks that know its column in the document, or as a duplicate of another channel
  never,      ///< no prohibition applies; `ask` and `check` state it in a note
  always,     ///< it needs syntax that is as new as the check
  corrected,  ///< an agreement may have been adopted with it
};

Judged judge(const Plan& plan, const Channel& channel, const Datum& datum) {
  const bool is_named = datum.kind == Datum::Kind::key || datum.kind == Datum::Kind::subject_id;
  if (returns_own_data(plan, channel, datum) || category_of(plan, datum).empty()) return Judged::never;
  switch (channel.kind) {
    case Channel::Kind::fields:
    case Channel::Kind::lookup:
    case Channel::Kind::module_output:
    case Channel::Kind::aggregate:
    case Channel::Kind::module_log:
    case Channel::Kind::link:  // The same party passes on exports.
    case Channel::Kind::mirror:
    case Channel::Kind::request_results:
    case Channel::Kind::shared_exports:
    case Channel::Kind::file_link:
    case Channel::Kind::escrow:
      return Judged::elsewhere;
    case Channel::Kind::query:
      return is_named ? Judged::always : Judged::elsewhere;
    case Channel::Kind::log:
      return Judged::never;
    case Channel::Kind::audit:
    case Channel::Kind::count:
    case Channel::Kind::record_ids:
    case Channel::Kind::destination:
    case Channel::Kind::browser_origin:
    case Channel::Kind::published_port:
    case Channel::Kind::workload_host:
    case Channel::Kind::workload_audit:
    case Channel::Kind::workload_logs:
    case Channel::Kind::workload_staff:
    case Channel::Kind::administrators:
    case Channel::Kind::workload_status:
    case Channel::Kind::references:
    case Channel::Kind::missing_parent:
    case Channel::Kind::parent_status:
    case Channel::Kind::sign_in_mail:
    case Channel::Kind::mailed_code:
      return Judged::always;
    case Channel::Kind::custody:
      return Judged::corrected;
    case Channel::Kind::exports:
    case Channel::Kind::record_keys:
    case Channel::Kind::deposit_times:
    case Channel::Kind::subject_ids:
    case Channel::Kind::flow_errors:
    case Channel::Kind::listing:
    case Channel::Kind::change_feed:
    case Channel::Kind::deposit_results:
    case Channel::Kind::choices:
    case Channel::Kind::notices:
    case Channel::Kind::receipts:
      break;
  }
  return is_named ? Judged::always : Judged::corrected;
}

/// Adds `limit` to the flows that give keys or ids of the prohibition's category. True if there are any.
bool count_keys_and_ids(const Prohibition& prohibition, const Target& target, const Spread& spread, LimitIndex limit,
                        Plan& plan) {
  bool used = false;
  for (const Channel& channel : plan.channels) {
    if (!channel.flow || channel.kind == Channel::Kind::count) continue;
    for (const Datum& datum : carried_by(plan, channel)) {
      if (datum.revision > 1) continue;  // A corrected check must not change the limits of an adopted agreement.
      if (judge(plan, channel, datum) != Judged::always || !concerns(prohibition, category_of(plan, datum))) continue;
      if (!target.nearest(*channel.to, spread)) continue;
      used = true;
      std::vector<LimitIndex>& limits = plan.flows[*channel.flow].limits;
      if (limits.empty() || limits.back() != limit) limits.push_back(limit);
    }
  }
  return used;
}

/// One Limit over all the flows together. An aggregate names no subject, so there is none to count; a product is of all
/// subjects, so there is no counting them.
void apply_bulk(const Prohibition& prohibition, const Target& target, const Spread& spread, Draft& draft) {
  Plan& plan = draft.plan;
  const auto limit = static_cast<LimitIndex>(plan.limits.size());
  bool used = count_keys_and_ids(prohibition, target, spread, limit, plan);
  for (const Outlet& outlet : draft.outlets) {
    Flow& flow = plan.flows[outlet.flow];
    const Field& field = plan.collections[outlet.collection].fields[outlet.field];
    if (outlet.level < Level::token || !concerns(prohibition, field.category)) continue;
    const auto nearest = target.nearest(flow.to, spread);
    if (!nearest) continue;
    if (outlet.of_all) {
      add_uncounted(prohibition, target, *nearest, spread, outlet, draft);
      continue;
    }
    used = true;
    if (flow.limits.empty() || flow.limits.back() != limit) flow.limits.push_back(limit);
  }
  if (used) plan.limits.push_back(*prohibition.limit);
}

/// The first field of `plan` that `prohibition` is about.
const Field* find_concerned(const Prohibition& prohibition, const Plan& plan) {
  for (const Collection& collection : plan.collections) {
    for (const Field& field : collection.fields) {
      if (concerns(prohibition, field.category)) return &field;
    }
  }
  return nullptr;
}

/// Whoever passes on subjects' requests sees their exports: every field, in the clear, without a limit.
void hold_against_exports(const Prohibition& prohibition, const Target& target, const Spread& spread, Draft& draft) {
  const Plan& plan = draft.plan;
  const Field* field = find_concerned(prohibition, plan);
  if (field == nullptr) return;
  for (std::size_t i = 0; i < plan.served_by.size(); ++i) {
    const auto nearest = target.nearest(plan.served_by[i], spread);
    if (!nearest) continue;
    draft.findings.add(
        "agreement.prohibition.broken", draft.served_by_at[i],
        fmt::format("{} can reach {}: subjects are served by {}, which passes on their exports, every field in the "
                    "clear and without a limit; the prohibition of '{}' is on line {}{}",
                    field->category, target.name(plan), place_of(plan.parties[plan.served_by[i]]), prohibition.category,
                    prohibition.line, target.way(plan.served_by[i], *nearest, plan, spread)));
  }
}

/// A sealed module may write what it reads to its log, and overseers read that: in the clear, of any number of
/// subjects.
void hold_against_logs(const Prohibition& prohibition, const Target& target, const Spread& spread, Draft& draft) {
  const Plan& plan = draft.plan;
  for (std::size_t p = 0; p < plan.parties.size(); ++p) {
    const auto overseer = static_cast<PartyIndex>(p);
    if (plan.parties[p].role != Role::overseer) continue;
    const auto nearest = target.nearest(overseer, spread);
    if (!nearest) continue;
    for (std::size_t i = 0; i < plan.flows.size(); ++i) {
      const Flow& flow = plan.flows[i];
      if (!flow.runs_module()) continue;
      const auto all = plan.carried(static_cast<FlowIndex>(i));
      const auto found = std::ranges::find_if(all, [&](const Carried& carried) {
        return concerns(prohibition, plan.collections[carried.collection].fields[carried.field].category);
      });
      if (found == all.end()) continue;
      const Collection& collection = plan.collections[found->collection];
      draft.findings.add(
          "agreement.prohibition.broken", {found->line, 1},
          fmt::format("{} can reach {}: the module that flow '{}' (line {}) runs may write {}.{} to its log, which "
                      "the overseer {} reads; the prohibition of '{}' is on line {}{}",
                      collection.fields[found->field].category, target.name(plan), flow.name, flow.line,
                      collection.name, collection.fields[found->field].name, place_of(plan.parties[p]),
                      prohibition.category, prohibition.line, target.way(overseer, *nearest, plan, spread)));
    }
  }
}

/// Whoever holds a link can use it, so a link reaches every target, and no limit knows for whom to count it.
void hold_against_links(const Prohibition& prohibition, const Target& target, Draft& draft) {
  const Plan& plan = draft.plan;
  for (const Channel& channel : plan.channels) {
    if (channel.kind != Channel::Kind::file_link) continue;
    for (const Datum& datum : carried_by(plan, channel)) {
      if (!concerns(prohibition, category_of(plan, datum))) continue;
      draft.findings.add(
          "agreement.prohibition.broken", {datum.line, 1},
          fmt::format("{} can reach {}: anybody {}; the prohibition of '{}' is on line {}. Remove 'links', "
                      "or narrow the prohibition",
                      category_of(plan, datum), target.name(plan), describe(plan, channel), prohibition.category,
                      prohibition.line));
      break;
    }
  }
}

/// Keyholders that reach the threshold read everything, in the clear and without a limit.
void check_escrow(const Prohibition& prohibition, const Target& target, const Spread& spread, Draft& draft) {
  const Plan& plan = draft.plan;
  const Shares shares = shares_reaching(plan, spread, [&](PartyIndex party) { return target.has(party); });
  if (!shares.can_open) return;
  std::string ways;
  for (const PartyIndex holder : shares.holders) {
    const auto nearest = target.nearest(holder, spread);
    ways += nearest ? target.way(holder, *nearest, plan, spread)
                    : fmt::format("; a workload can send the share of '{}'", plan.parties[holder].name);
  }
  const Channel& channel = *std::ranges::find(plan.channels, Channel::Kind::escrow, &Channel::kind);
  for (const Datum& datum : carried_by(plan, channel)) {
    const std::string_view category = category_of(plan, datum);
    if (category.empty() || !concerns(prohibition, category)) continue;
    draft.findings.add("agreement.prohibition.broken", {channel.line, 1},
                       fmt::format("{} can reach {}: {}, and a backup has {} in the clear and without a limit; the "
                                   "prohibition of '{}' is on line {}{}. Raise the threshold, or name other keyholders",
                                   category, target.name(plan), describe_shares(plan, shares), name_of(plan, datum),
                                   prohibition.category, prohibition.line, ways));
    return;
  }
}

bool is_counted(const Prohibition& prohibition, const Plan& plan, const Channel& channel) {
  return channel.flow && channel.kind != Channel::Kind::count &&
         std::ranges::any_of(plan.flows[*channel.flow].limits,
                             [&](LimitIndex limit) { return plan.limits[limit].name == prohibition.limit->name; });
}

std::string why_uncounted(const Prohibition& prohibition, const Channel& channel) {
  return fmt::format("allows {}, and no limit counts this channel{}", prohibition.limit->text,
                     channel.kind == Channel::Kind::references ? " unless the flow gives the field as token" : "");
}

/// Checks the channels that the outlets do not cover: keys, ids, times, references, custody and the audit.
void check_channels(const Prohibition& prohibition, const Target& target, const Spread& spread, Draft& draft) {
  const Plan& plan = draft.plan;
  const bool is_bulk = prohibition.kind == Prohibition::Kind::bulk;
  const bool exports_reported = find_concerned(prohibition, plan) != nullptr;
  // Several channels carry one datum to a depositor. An objection must not hide a finding of an earlier revision.
  std::set<std::tuple<PartyIndex, std::string, std::uint32_t>> reported;
  for (const Channel& channel : plan.channels) {
    if (!channel.to || (channel.kind == Channel::Kind::exports && exports_reported)) continue;
    if (is_bulk && is_counted(prohibition, plan, channel)) continue;
    const auto nearest = target.nearest(*channel.to, spread);
    if (!nearest) continue;
    for (const Datum& datum : carried_by(plan, channel)) {
      // A flow's keys and ids are counted, and its deposit times also arrive by the change feed, which is not.
      if (is_bulk && channel.flow && channel.kind != Channel::Kind::count && datum.revision == 1) continue;
      const Judged judged = judge(plan, channel, datum);
      if (judged == Judged::elsewhere || judged == Judged::never) continue;
      if (datum.level <= prohibition.allowed || !concerns(prohibition, category_of(plan, datum))) continue;
      const std::uint32_t revision = std::max(datum.revision, judged == Judged::corrected ? 2U : 1U);
      if (!reported.emplace(*channel.to, name_of(plan, datum), draft.is_adopted ? revision : 0).second) continue;
      std::string finding =
          fmt::format("{} can reach {}: {} {}, and so can learn {} ({}); the prohibition of '{}' on line {} {}{}",
                      category_of(plan, datum), target.name(plan), place_of(plan.parties[*channel.to]),
                      describe(plan, channel), name_of(plan, datum), to_string(datum.level), prohibition.category,
                      prohibition.line,
                      is_bulk ? why_uncounted(prohibition, channel) : most_allowed(prohibition.allowed),
                      target.way(*channel.to, *nearest, plan, spread));
      draft.findings_of(revision).add("agreement.prohibition.broken", {channel.line, 1},
                                      with_advice(channel, std::move(finding)));
      // Custody, exports and writes carry everything, so one example is enough.
      if (channel.collection ? datum.revision > 1 : datum.revision == 1) break;
    }
  }
}

}  // namespace

void apply_prohibitions(Draft& draft) {
  const Spread spread(draft.plan.parties);
  for (const Prohibition& prohibition : draft.plan.prohibitions) {
    const Target target(prohibition, draft.plan);
    if (prohibition.kind == Prohibition::Kind::bulk) apply_bulk(prohibition, target, spread, draft);
    // What leaves in the clear and uncounted breaks all but a prohibition that lets it leave in the clear.
    if (prohibition.kind == Prohibition::Kind::bulk || prohibition.allowed < Level::clear) {
      hold_against_exports(prohibition, target, spread, draft);
      hold_against_logs(prohibition, target, spread, draft);
      hold_against_links(prohibition, target, draft);
      check_channels(prohibition, target, spread, draft);
      check_escrow(prohibition, target, spread, draft);
    }
    if (prohibition.kind == Prohibition::Kind::bulk) continue;
    for (const Outlet& outlet : draft.outlets) {
      const Field& field = draft.plan.collections[outlet.collection].fields[outlet.field];
      if (outlet.level <= prohibition.allowed || !concerns(prohibition, field.category)) continue;
      const auto nearest = target.nearest(draft.plan.flows[outlet.flow].to, spread);
      if (nearest) add_broken(prohibition, target, *nearest, spread, outlet, draft);
    }
  }
}

}  // namespace holdfast::agreement
