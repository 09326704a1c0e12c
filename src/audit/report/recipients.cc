// Who received what: the rows of flows, disclosures and endpoints, added up by recipient and category.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/checks/channels.h"
#include "agreement/checks/control.h"
#include "agreement/form.h"
#include "audit/report/counter.h"
#include "audit/report/countries.h"

namespace holdfast::report {
namespace {

agreement::Level level_of_written(const std::string& form) {
  if (form == "aggregate") return agreement::Level::aggregate;
  const auto parsed = agreement::parse_form(form);
  return parsed ? agreement::level_of(*parsed) : agreement::Level::clear;
}

/// Keeps the most revealing form first, and forms of one level in the order of their first use.
void add_form(std::vector<std::string>& forms, const std::string& form) {
  if (std::ranges::count(forms, form) > 0) return;
  const auto reveals_less = [&](const std::string& known) { return level_of_written(known) < level_of_written(form); };
  forms.insert(std::ranges::find_if(forms, reveals_less), form);
}

/// False if `row` was added already. Rows come in ascending order.
bool add_row(std::vector<std::size_t>& rows, std::size_t row) {
  if (!rows.empty() && rows.back() == row) return false;
  rows.push_back(row);
  return true;
}

/// For a Recipient or a Reached.
template <class Sum>
void count_subjects(const Report& report, Sum& sum) {
  SubjectSet all;
  const auto add = [&](const auto& row) {
    all.add(row.subjects);
    sum.withheld = sum.withheld || row.trace.withheld;
  };
  for (const std::size_t i : sum.flows) add(report.flows[i]);
  for (const std::size_t i : sum.disclosures) add(report.disclosures[i]);
  sum.subjects = all.count();
}

std::vector<Reached> categories_of(const Report& report, const Recipient& recipient) {
  std::map<std::string, Reached> found;
  for (const std::size_t i : recipient.flows) {
    for (const Item& item : report.flows[i].items) {
      Reached& reached = found[item.category];
      add_form(reached.forms, item.form);
      if (add_row(reached.flows, i)) reached.releases += report.flows[i].releases;
    }
  }
  for (const std::size_t i : recipient.disclosures) {
    const Disclosure& disclosure = report.disclosures[i];
    for (const Disclosure::Learned& learned : disclosure.learned) {
      Reached& reached = found[learned.item.category];
      add_form(reached.forms, learned.item.form);
      const bool is_release = disclosure.channel != "count" && disclosure.channel != "empty-query";
      const bool is_counted = is_release && disclosure.flow && std::ranges::binary_search(reached.flows, *disclosure.flow);
      if (add_row(reached.disclosures, i) && !is_counted) reached.releases += disclosure.trace.entries.count();
    }
  }
  for (const std::size_t i : recipient.endpoints) {
    for (const auto& [category, form] : report.workloads.endpoints[i].holds) {
      add_form(found[category].forms, form);
      add_row(found[category].endpoints, i);
    }
  }
  std::vector<Reached> out;
  for (auto& [category, reached] : found) {
    reached.category = category;
    count_subjects(report, reached);
    out.push_back(std::move(reached));
  }
  return out;
}

}  // namespace

Party describe_party(const agreement::Plan& plan, agreement::PartyIndex index) {
  const agreement::Party& party = plan.parties[index];
  Party out{party.name,
            std::string(to_string(party.role)),
            {},
            {},
            party.countries,
            {},
            plan.is_abroad(index),
            party.safeguard,
            party.legal_name,
            party.contact};
  if (party.key) out.key = party.key->text();
  if (party.operated_by) out.operated_by = plan.parties[*party.operated_by].name;
  for (const agreement::Owner& owner : party.owners) {
    out.owners.push_back(fmt::format("{} {}", owner.party ? plan.parties[*owner.party].name : owner.country,
                                     agreement::share_text(owner.share)));
  }
  return out;
}

std::vector<StandingChannel> standing_channels(const agreement::Plan& plan) {
  std::vector<StandingChannel> out;
  for (const agreement::Channel& channel : plan.channels) {
    if (agreement::is_logged_per_subject(channel.kind)) continue;
    out.push_back({std::string(to_string(channel.kind)), describe(plan, channel), {}, {plan.version}});
    if (channel.to) out.back().party = describe_party(plan, *channel.to);
    for (const agreement::Datum& datum : carried_by(plan, channel)) out.back().carries.insert(name_of(plan, datum));
  }
  return out;
}

void Counter::add_recipients() {
  auto& recipients = report_.recipients;
  const auto recipient_of = [&](const Party& party) -> Recipient& {
    const auto is_it = [&](const Recipient& each) { return each.party.standing() == party.standing(); };
    const auto found = std::ranges::find_if(recipients, is_it);
    return found == recipients.end() ? recipients.emplace_back() : *found;
  };
  for (std::size_t i = 0; i < report_.workloads.endpoints.size(); ++i) {
    const std::optional<Party>& party = report_.workloads.endpoints[i].party;
    if (!party) continue;
    Recipient& recipient = recipient_of(*party);
    recipient.party = *party;
    recipient.endpoints.push_back(i);
  }
  for (std::size_t i = 0; i < report_.disclosures.size(); ++i) {
    Recipient& recipient = recipient_of(report_.disclosures[i].party);
    recipient.party = report_.disclosures[i].party;
    recipient.disclosures.push_back(i);
  }
  for (std::size_t i = 0; i < report_.flows.size(); ++i) {
    const Flow& flow = report_.flows[i];
    if (flow.releases == 0) continue;  // Every run was contained.
    Recipient& recipient = recipient_of(flow.party);
    recipient.party = flow.party;
    recipient.flows.push_back(i);
    recipient.releases += flow.releases;
    recipient.records += flow.records;
    recipient.bytes += flow.bytes;
  }
  for (Recipient& recipient : recipients) {
    count_subjects(report_, recipient);
    recipient.categories = categories_of(report_, recipient);
  }
  std::ranges::sort(recipients, [](const Recipient& a, const Recipient& b) {
    return a.party.abroad != b.party.abroad ? a.party.abroad : a.party.standing() < b.party.standing();
  });
  if (plan_) report_.countries = sum_by_country(report_, plan_->home);
}

}  // namespace holdfast::report
