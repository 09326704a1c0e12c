#include "analysis/notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "agreement/checks/channels.h"
#include "agreement/checks/decisions.h"
#include "agreement/checks/shares.h"
#include "agreement/taxonomy.h"
#include "analysis/assurances.h"
#include "analysis/staff_assurances.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;

/// For each party that receives a datum: true if it gets back only what it deposited itself.
using Receivers = std::map<PartyIndex, bool>;

void add_receivers(const Reach& reach, const Channel& channel, const Datum& datum, Receivers& out) {
  const bool is_own = returns_own_data(*reach.plan, channel, datum);
  for (const PartyIndex party : reach.spread.from(*channel.to)) {
    bool& only_own = out.try_emplace(party, true).first->second;
    only_own = only_own && is_own && party == *channel.to;
  }
}

std::string receivers_text(const Plan& plan, const Receivers& receivers) {
  std::vector<std::string> names;
  for (const auto& [party, only_own] : receivers) {
    names.push_back(fmt::format("'{}' ({}{})", plan.parties[party].name, fmt::join(plan.parties[party].countries, ", "),
                                only_own ? "; only of its own deposits" : ""));
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

/// The names of collections by the text of their receivers, so that those with the same receivers share a note.
std::map<std::string, std::vector<std::string>> group_by_receivers(const Plan& plan,
                                                                   const std::map<std::string, Receivers>& by_name) {
  std::map<std::string, std::vector<std::string>> out;
  for (const auto& [name, receivers] : by_name) out[receivers_text(plan, receivers)].push_back(name);
  return out;
}

/// What a workload collects comes from its users, so no channel carries it to the workload's own party.
std::string collection_caveat(const Asked& asked, const Plan& plan) {
  std::string out;
  const std::string& wanted = asked.question->category;
  for (const Workload& workload : plan.workloads) {
    if (asked.flow || asked.counts.empty() || !asked.counts[workload.party].counts()) continue;
    const auto is_wanted = [&](FieldIndex each) {
      return wanted.empty() || overlap(wanted, plan.collected[each].category);
    };
    if (std::ranges::none_of(workload.collects, is_wanted)) continue;
    out += fmt::format(" But workload '{}', which runs confined as '{}', collects {} data from its users.",
                       workload.name, plan.parties[workload.party].name, collected_text(plan, workload));
  }
  return out;
}

}  // namespace

std::optional<std::string> log_note(const Plan& plan) {
  if (plan.auditors.empty()) {
    return "the agreement names no auditors, so the public log links each person's entries by a pseudonym: anybody "
           "with one receipt about a person sees when that person's data was deposited, read or changed "
           "(user.behavior) and what they chose, even after an erasure. Name 'auditors' to keep new entries private";
  }
  if (plan.version == 1) return std::nullopt;
  return "if an earlier version named no auditors, its entries stay linkable by each person's pseudonym in the public "
         "log";
}

std::optional<std::string> dropped_reference_note(const Plan& plan) {
  const auto has_records = [](const Flow& flow) { return !flow.gives.empty(); };
  if (plan.version == 1 || std::ranges::none_of(plan.flows, has_records)) return std::nullopt;
  return "if an earlier version declared a reference that this one does not, flows leave out the stored records that "
         "have it, which shows that they do";
}

std::optional<std::string> share_note(const Asked& asked, const Plan& plan) {
  const std::vector<PartyIndex>& held = asked.shares.holders;
  if (!plan.escrow || asked.flow || held.empty() || asked.shares.can_open) return std::nullopt;
  const Escrow& escrow = *plan.escrow;
  std::vector<PartyIndex> others = escrow.keyholders;
  std::erase_if(others, [&](PartyIndex party) { return std::ranges::binary_search(held, party); });
  return fmt::format(
      "{} can get the escrow share{} of {}, which is below the threshold of {}. Together with any {} of {}, it could open "
      "a backup and read everything. Alone, it sees the sizes of a backup's encrypted units, and which of them changed",
      asked.who, held.size() == 1 ? "" : "s", quoted_parties(plan, held), escrow.threshold,
      escrow.threshold - held.size(), quoted_parties(plan, others));
}

std::vector<std::string> holder_notes(const Asked& asked, const Plan& plan) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < asked.counts.size(); ++i) {
    if (!asked.counts[i].counts()) continue;
    if (plan.parties[i].role == Role::trustee) {
      out.push_back(
          fmt::format("'{}' is the trustee and keeps the vault: what it may do with it is governed by its "
                      "keys and the evidence, not by flows",
                      plan.parties[i].name));
    }
    for (const Collection& collection : plan.collections) {
      if (std::ranges::find(collection.depositors, static_cast<PartyIndex>(i)) == collection.depositors.end()) continue;
      const auto held = std::ranges::find_if(collection.fields, [&](const Field& field) {
        return asked.question->category.empty() || covers(asked.question->category, field.category) ||
               covers(field.category, asked.question->category);
      });
      if (held == collection.fields.end()) continue;
      out.push_back(fmt::format("'{}' deposits {}.{} itself, so it has what it deposits before the border",
                                plan.parties[i].name, collection.name, held->name));
    }
  }
  return out;
}

std::vector<std::string> receiver_notes(const Asked& asked, const Reach& reach) {
  const Plan& plan = *reach.plan;
  std::map<std::string, Receivers> keys, times;
  Receivers ids;
  for (const Channel* channel : reach.channels) {
    if (!channel->to || asked.cannot_open(*channel)) continue;
    for (const Datum& datum : carried_by(plan, *channel)) {
      const bool is_uncategorised = agreement::category_of(plan, datum).empty();
      if (datum.kind == Datum::Kind::subject_id && is_uncategorised) {
        add_receivers(reach, *channel, datum, ids);
      } else if (datum.kind == Datum::Kind::key && is_uncategorised) {
        const Collection& collection = plan.collections[datum.collection];
        add_receivers(reach, *channel, datum, keys[collection.name + "." + collection.key.value_or("")]);
      } else if (datum.kind == Datum::Kind::deposit_time) {
        add_receivers(reach, *channel, datum, times[plan.collections[datum.collection].name]);
      }
    }
  }
  std::vector<std::string> out;
  for (const auto& [receivers, names] : group_by_receivers(plan, keys)) {
    out.push_back(fmt::format("the record keys {} are uncategorised, so no prohibition covers them; they reach {}",
                              fmt::join(names, ", "), receivers));
  }
  if (!ids.empty()) {
    out.push_back("subject ids are uncategorised, so no prohibition covers them; they reach " +
                  receivers_text(plan, ids));
  }
  for (const auto& [receivers, names] : group_by_receivers(plan, times)) {
    out.push_back(fmt::format("the exact deposit times of {} reach {}", fmt::join(names, ", "), receivers));
  }
  return out;
}

std::vector<std::string> objection_notes(const Plan& plan) {
  std::vector<std::string> out;
  for (const Objection& objection : plan.objections) {
    out.push_back(
        "this agreement continues to apply if it is already in force, but a corrected check refuses to adopt it: "
        "line " +
        objection.finding.text());
  }
  for (const Finding& blank : plan.blanks)
    out.push_back("this draft counts a blank country as that of the subjects, so more may go abroad: line " +
                  blank.text());
  return out;
}

bool reaches_asked(const Asked& asked, const Reach& reach, const Channel& channel) {
  if (!channel.to || (asked.flow && channel.flow != asked.flow && !channel.workload)) return false;
  if (asked.cannot_open(channel)) return false;
  if (asked.counts.empty()) return true;  // The question is about everybody.
  return std::ranges::any_of(reach.spread.from(*channel.to),
                             [&](PartyIndex party) { return asked.counts[party].counts(); });
}

bool carries_earlier_fields(const Plan& plan, const Channel& channel) {
  return plan.version > 1 && (channel.kind == Channel::Kind::exports || channel.kind == Channel::Kind::custody ||
                              channel.kind == Channel::Kind::escrow || channel.kind == Channel::Kind::mailed_code);
}

std::string log_caveat(const Asked& asked, const Plan& plan) {
  if (asked.flow) return "";
  const std::string& wanted = asked.question->category;
  const auto is_wanted = [&](const Datum& datum) {
    return wanted.empty() || overlap(wanted, agreement::category_of(plan, datum));
  };
  std::vector<std::string> shown;
  if (is_wanted(Datum{Datum::Kind::activity})) shown.emplace_back("when each person acts");
  if (!plan.auditors.empty()) {
    return plan.version > 1 && !shown.empty()
               ? " Log entries of any earlier version without auditors still show when each person acted."
               : "";
  }
  for (const Datum& datum : carried_by(plan, Channel{Channel::Kind::log, {}})) {
    if (datum.kind == Datum::Kind::field && is_wanted(datum))
      shown.push_back(fmt::format("whom {} references", name_of(plan, datum)));
  }
  if (shown.empty()) return "";
  return fmt::format(" But the public log shows anybody {}, under a pseudonym.", fmt::join(shown, " and "));
}

std::string caveats_of(const Asked& asked, const Reach& reach) {
  const Plan& plan = *reach.plan;
  const std::string& wanted = asked.question->category;
  bool uncategorised = false, own = false, status = false, earlier = false;
  for (const Channel* channel : reach.channels) {
    if (!reaches_asked(asked, reach, *channel)) continue;
    earlier = earlier || carries_earlier_fields(plan, *channel);
    for (const Datum& datum : carried_by(plan, *channel)) {
      const std::string_view category = agreement::category_of(plan, datum);
      if (datum.kind == Datum::Kind::status) {
        status = status || wanted.empty();
      } else if (category.empty()) {
        uncategorised = true;
      } else if (returns_own_data(plan, *channel, datum) && (wanted.empty() || overlap(wanted, category))) {
        own = true;
      }
    }
  }
  std::string out = log_caveat(asked, plan);
  out += collection_caveat(asked, plan);
  if (uncategorised) out += " Uncategorised record keys or subject ids do arrive, and may contain anything.";
  if (own) {
    out += " A sole depositor can get back its own deposits";
    out += plan.version > 1 ? ", and whatever others deposited there under an earlier version." : ".";
  }
  if (earlier) out += " Exports and custody include stored fields that only an earlier version declared.";
  if (status) out += " Results and errors show whether a person is known, restricted or erased.";
  return out;
}

std::string links_of(const Asked& asked, const Reach& reach) {
  const Plan& plan = *reach.plan;
  const std::string& wanted = asked.question->category;
  const auto is_wanted = [&](const Datum& datum) {
    return wanted.empty() || overlap(wanted, agreement::category_of(plan, datum));
  };
  std::string out;
  for (const Channel* channel : reach.channels) {
    if (channel->kind != Channel::Kind::file_link || (asked.flow && channel->flow != asked.flow)) continue;
    if (std::ranges::any_of(carried_by(plan, *channel), is_wanted)) out += " Anybody " + describe(plan, *channel) + ".";
  }
  return out;
}

std::string reliance_of(const Asked& asked, const Reach& reach) {
  const Plan& plan = *reach.plan;
  std::vector<std::string> claims, clusters;
  for (const Workload& workload : plan.workloads) {
    for (const PublishedPort& port : workload.ports) {
      const std::string name = fmt::format("port '{}' of workload '{}'", port.name, workload.name);
      if (port.is_for_subjects()) claims.push_back(name + " serves only subjects");
      if (port.is_for_subjects() && !port.https) claims.back() += " and its pages contact no other site";
      if (port.https && port.https->is_report_only)
        claims.push_back("the pages of " + name + ", which is report-only, contact no unlisted site");
      if (port.https && !port.https->is_report_only && !port.https->is_isolated)
        claims.push_back(name + ", which is not isolated, lets no unlisted site read its pages");
      if (port.https && port.https->has_external_links)
        claims.push_back("the pages of " + name + ", which may link to any site, put no data into those links");
      if (port.https && !port.https->app_redirects.empty())
        claims.push_back("the apps to which " + name + " redirects pass nothing on");
    }
    if (std::string claim = staff_claim(workload); !claim.empty()) claims.push_back(std::move(claim));
    if (const auto& mail = plan.mail_sign_in; mail && plan.collections[mail->collection].has_depositor(workload.party))
      claims.push_back(fmt::format("workload '{}' sets only people's own addresses for sign-in codes", workload.name));
    if (workload.is_kubernetes) clusters.push_back(workload.name);
    if (asked.flow || !narrows_collection(plan, workload)) continue;
    claims.push_back(fmt::format("workload '{}' collects no more than it declares", workload.name));
  }
  std::string out;
  if (const auto& mirror = plan.mirrored_by; mirror && !asked.flow && !plan.workload_of(mirror->party)) {
    out = fmt::format(
        " This covers only the vault: Holdfast does not control who reads the database of '{}', which may hold more.",
        plan.parties[mirror->party].name);
  }
  for (const Workload& workload : plan.workloads) out += uncounted_administrators_caveat(workload);
  for (const std::string& name : clusters) {
    out += fmt::format(" The absence of a second route out of workload '{}' rests on the trustee.", name);
  }
  for (const Channel* channel : reach.channels) {
    if (channel->kind != Channel::Kind::workload_status || !reaches_asked(asked, reach, *channel)) continue;
    std::string claim = fmt::format("workload '{}' signals nothing through its status words",
                                    plan.workloads[channel->workload.value_or(0)].name);
    if (std::ranges::count(claims, claim) == 0) claims.push_back(std::move(claim));
  }
  return claims.empty()
             ? out
             : fmt::format("{} This rests on the operator's word that {}.", out, fmt::join(claims, ", and that "));
}

std::vector<std::string> operation_notes(const Asked& asked, const Reach& reach) {
  std::set<PartyIndex> recipients;
  for (const Source& source : reach.sources) {
    if (!concerns(asked, reach, source) || !reveals(asked, source)) continue;
    recipients.insert(reach.spread.from(source.to).begin(), reach.spread.from(source.to).end());
  }
  std::vector<std::string> out;
  for (const PartyIndex party : recipients) {
    if (auto assurance = operation_assurance(*reach.plan, party)) out.push_back(std::move(assurance->text));
  }
  return out;
}

}  // namespace holdfast::analysis
