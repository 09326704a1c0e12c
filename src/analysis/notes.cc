#include "analysis/notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "agreement/checks/channels.h"
#include "analysis/assurances.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;

/// For each party that receives a datum: true if it gets back only what it deposited itself.
using Receivers = std::map<PartyIndex, bool>;

void add_receivers(const Reach& reach, const Channel& channel, Receivers& out) {
  const bool is_own = returns_own_data(*reach.plan, channel);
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

bool reaches_asked(const Asked& asked, const Reach& reach, const Channel& channel) {
  if (!channel.to || (asked.flow && channel.flow != asked.flow && !channel.workload)) return false;
  if (asked.counts.empty()) return true;  // The question is about everybody.
  return std::ranges::any_of(reach.spread.from(*channel.to),
                             [&](PartyIndex party) { return asked.counts[party].counts(); });
}

std::string_view log_caveat(const Asked& asked, const Plan& plan) {
  const std::string& wanted = asked.question->category;
  const std::string_view logged = agreement::category_of(plan, Datum{Datum::Kind::activity});
  if (asked.flow || !(wanted.empty() || overlap(wanted, logged))) return "";
  if (plan.auditors.empty()) return " But the public log shows anybody when each person acts, under a pseudonym.";
  return plan.version > 1 ? " Log entries of any earlier version without auditors still show when each person acted."
                          : "";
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

std::vector<std::string> objection_notes(const Plan& plan) {
  std::vector<std::string> out;
  for (const Objection& objection : plan.objections) {
    out.push_back("this agreement continues to apply if it is already in force, but a corrected check refuses to adopt it: " +
                  objection.finding.text());
  }
  return out;
}

std::vector<std::string> standing_notes(const Reach& reach) {
  const Plan& plan = *reach.plan;
  std::map<std::string, Receivers> keys, times;
  Receivers ids;
  for (const Channel* channel : reach.channels) {
    if (!channel->to) continue;
    for (const Datum& datum : carried_by(plan, *channel)) {
      const bool is_uncategorised = agreement::category_of(plan, datum).empty();
      if (datum.kind == Datum::Kind::subject_id && is_uncategorised) {
        add_receivers(reach, *channel, ids);
      } else if (datum.kind == Datum::Kind::key && is_uncategorised) {
        const Collection& collection = plan.collections[datum.collection];
        add_receivers(reach, *channel, keys[collection.name + "." + collection.key.value_or("")]);
      } else if (datum.kind == Datum::Kind::deposit_time) {
        add_receivers(reach, *channel, times[plan.collections[datum.collection].name]);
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
  if (auto note = log_note(plan)) out.push_back(*std::move(note));
  for (std::string& note : objection_notes(plan)) out.push_back(std::move(note));
  return out;
}

std::string caveats_of(const Asked& asked, const Reach& reach) {
  const Plan& plan = *reach.plan;
  const std::string& wanted = asked.question->category;
  bool uncategorised = false, own = false, status = false;
  for (const Channel* channel : reach.channels) {
    if (!reaches_asked(asked, reach, *channel)) continue;
    const bool is_own = returns_own_data(plan, *channel);
    for (const Datum& datum : carried_by(plan, *channel)) {
      const std::string_view category = agreement::category_of(plan, datum);
      if (datum.kind == Datum::Kind::status) {
        status = status || wanted.empty();
      } else if (category.empty()) {
        uncategorised = true;
      } else if (is_own && (wanted.empty() || overlap(wanted, category))) {
        own = true;
      }
    }
  }
  std::string out(log_caveat(asked, plan));
  out += collection_caveat(asked, plan);
  if (uncategorised) out += " Uncategorised record keys or subject ids do arrive, and may contain anything.";
  if (own) out += " A sole depositor can get back ids, keys, times and unique values of its own deposits.";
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
  std::vector<std::string> claims;
  for (const Workload& workload : plan.workloads) {
    for (const PublishedPort& port : workload.ports) {
      if (port.party) continue;
      claims.push_back(fmt::format("port '{}' of workload '{}' serves only subjects", port.name, workload.name));
    }
    if (asked.flow || !narrows_collection(plan, workload)) continue;
    claims.push_back(fmt::format("workload '{}' collects no more than it declares", workload.name));
  }
  if (claims.empty()) return "";
  return fmt::format(" This rests on the operator's word that {}.", fmt::join(claims, ", and that "));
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
