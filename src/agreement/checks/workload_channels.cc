#include "agreement/checks/workload_channels.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "agreement/checks/decisions.h"
#include "agreement/checks/shares.h"
#include "agreement/checks/spread.h"
#include "agreement/span.h"

namespace holdfast::agreement {
namespace {

/// A set of data in which a value in the clear replaces all its other forms.
class Holdings {
 public:
  void add(Datum datum) {
    datum.reader.reset();
    std::vector<Datum>& forms = by_item_[{datum.kind, datum.collection, datum.field}];
    const auto includes_it = [&](const Datum& held) {
      return held.revision <= datum.revision &&
             (held.level == Level::clear || (held.level == datum.level && held.form == datum.form));
    };
    if (std::ranges::any_of(forms, includes_it)) return;
    if (datum.level == Level::clear)
      std::erase_if(forms, [&](const Datum& held) { return held.revision >= datum.revision; });
    forms.push_back(datum);
  }

  /// A party holds whatever it deposits.
  void add_deposits(const Plan& plan, PartyIndex party) {
    for (std::size_t index = 0; index < plan.collections.size(); ++index) {
      const Collection& collection = plan.collections[index];
      if (std::ranges::count(collection.depositors, party) == 0) continue;
      for (std::size_t field = 0; field < collection.fields.size(); ++field) {
        add({Datum::Kind::field, static_cast<CollectionIndex>(index), static_cast<FieldIndex>(field)});
      }
    }
  }

  std::vector<Datum> list() const {
    std::vector<Datum> out;
    for (const auto& [item, forms] : by_item_) out.insert(out.end(), forms.begin(), forms.end());
    return out;
  }

 private:
  std::map<std::tuple<Datum::Kind, CollectionIndex, FieldIndex>, std::vector<Datum>> by_item_;
};

const HttpsTerms* https_of_origin(const Plan& plan, const Channel& channel) {
  if (channel.kind != Channel::Kind::browser_origin) return nullptr;
  const auto& https = plan.workloads[channel.workload.value_or(0)].ports[channel.endpoint].https;
  return https ? &*https : nullptr;
}

/// A request for rights is refused if the vault does not know its account. Auditors and the trustee see the account.
std::vector<Datum::Kind> shown_by_rights_tickets(const Workload& workload, const Channel& channel) {
  if (!workload.staff || !workload.staff->has_rights) return {};
  if (channel.kind == Channel::Kind::workload_staff) return {Datum::Kind::subject_id, Datum::Kind::status};
  if (channel.kind == Channel::Kind::workload_audit) return {Datum::Kind::subject_id};
  return {};
}

}  // namespace

void list_workload_channels(const Plan& plan, std::vector<Channel>& out) {
  for (std::size_t index = 0; index < plan.workloads.size(); ++index) {
    const Workload& workload = plan.workloads[index];
    const auto add = [&](Channel::Kind kind, PartyIndex to, std::uint32_t line, std::size_t endpoint = 0) {
      out.push_back({kind, to, {}, {}, line, static_cast<WorkloadIndex>(index), static_cast<std::uint16_t>(endpoint)});
    };
    for (std::size_t i = 0; i < workload.destinations.size(); ++i) {
      add(Channel::Kind::destination, workload.destinations[i].party, workload.destinations[i].line, i);
    }
    for (std::size_t i = 0; i < workload.ports.size(); ++i) {
      const PublishedPort& port = workload.ports[i];
      if (port.party) add(Channel::Kind::published_port, *port.party, port.line, i);
      if (!port.https) continue;
      std::uint16_t origin = 0;
      for (const BrowserOrigin& each : port.https->origins) {
        add(Channel::Kind::browser_origin, each.party, each.line, i);
        out.back().origin = origin++;
      }
    }
    add(Channel::Kind::workload_host, plan.trustee(), workload.line);
    for (const PartyIndex auditor : plan.auditors) add(Channel::Kind::workload_audit, auditor, workload.line);
    if (workload.logs) {
      for (const PartyIndex reader : workload.logs->readers)
        add(Channel::Kind::workload_logs, reader, workload.logs->line);
    }
    if (workload.staff) {
      for (const PartyIndex party : workload.staff->readers)
        add(Channel::Kind::workload_staff, party, workload.staff->line);
    }
    const Waiver* const waiver = find_waiver(plan, Waiver::Of::staff, workload.name);
    for (std::size_t i = 0; i < plan.parties.size(); ++i) {
      if (plan.parties[i].role != Role::operator_) continue;
      const auto party = static_cast<PartyIndex>(i);
      if (waiver) add(Channel::Kind::administrators, party, waiver->line);
      if (workload.has_release_status) add(Channel::Kind::workload_status, party, workload.line);
    }
  }
}

std::vector<bool> upstream_parties(const Plan& plan, const Spread& spread, std::vector<PartyIndex> targets) {
  std::vector<bool> out(plan.parties.size());
  std::vector<PartyIndex> pending = std::move(targets);
  while (!pending.empty()) {
    const PartyIndex reached = pending.back();
    pending.pop_back();
    if (out[reached]) continue;
    out[reached] = true;
    for (std::size_t from = 0; from < plan.parties.size(); ++from) {
      const auto party = static_cast<PartyIndex>(from);
      if (!out[party] && spread.distance(party, reached)) pending.push_back(party);
    }
    for (const Channel& channel : plan.channels) {
      if (channel.kind == Channel::Kind::workload_status) continue;
      if (channel.workload && channel.to == reached) pending.push_back(plan.workloads[*channel.workload].party);
    }
  }
  return out;
}

static void update_holdings(Plan& plan) {
  const Spread spread(plan.parties);
  // Several workloads can each send a share to one party, so their shares count together.
  const Shares shares =
      shares_reaching(plan, spread, [&](PartyIndex party) { return plan.workload_of(party) != nullptr; });
  for (Workload& workload : plan.workloads) {
    const std::vector<bool> upstream = upstream_parties(plan, spread, {workload.party});
    Holdings holdings;
    for (const Channel& channel : plan.channels) {
      if (channel.workload || !channel.to || !upstream[*channel.to]) continue;
      if (channel.kind == Channel::Kind::escrow && !shares.can_open) continue;
      for (const Datum& datum : carried_by(plan, channel)) holdings.add(datum);
    }
    for (const Workload& source : plan.workloads) {
      if (!upstream[source.party]) continue;
      holdings.add_deposits(plan, source.party);
      for (const FieldIndex collected : source.collects) holdings.add({Datum::Kind::collected, 0, collected});
    }
    workload.holds = std::make_shared<const std::vector<Datum>>(holdings.list());
  }
}

void find_workload_holdings(Plan& plan) {
  if (plan.workloads.empty()) return;
  update_holdings(plan);
  // A workload that can open a backup also gets the others' snapshots, whose content is known only now.
  if (std::ranges::any_of(plan.workloads, [](const Workload& each) { return each.snapshots.has_value(); }))
    update_holdings(plan);
}

std::vector<Datum> with_snapshots(const Plan& plan, const Channel& channel, std::vector<Datum> vault) {
  std::set<FieldIndex> added;
  for (const Workload& workload : plan.workloads) {
    if (!workload.snapshots || !workload.holds) continue;
    for (Datum datum : *workload.holds) {
      datum.line = channel.line;
      if (datum.kind == Datum::Kind::collected && added.insert(datum.field).second) vault.push_back(datum);
    }
  }
  return vault;
}

std::string describe_snapshots(const Plan& plan) {
  std::string out;
  for (const Workload& workload : plan.workloads) {
    if (!workload.snapshots) continue;
    out += fmt::format(
        ". A backup also has snapshots of all that workload '{}' holds, which keep erased people {} longer{}",
        workload.name, span_text(workload.snapshots->keep), last_snapshot_text(workload.snapshots->keeps_last));
  }
  return out;
}

std::vector<Datum> carried_by_workload(const Plan& plan, const Channel& channel) {
  // Fixed words have no room for a value. Their timing is a covert channel, like that of the public log.
  if (channel.kind == Channel::Kind::workload_status) return {};
  const Workload& workload = plan.workloads[channel.workload.value_or(0)];
  std::vector<Datum> out = *workload.holds;
  for (const Datum::Kind kind : shown_by_rights_tickets(workload, channel)) {
    if (std::ranges::count(out, kind, &Datum::kind) == 0) out.push_back({kind});
  }
  for (Datum& datum : out) datum.line = channel.line;
  return out;
}

const BrowserOrigin* browser_origin_of(const Plan& plan, const Channel& channel) {
  const HttpsTerms* https = https_of_origin(plan, channel);
  return https ? &https->origins[channel.origin] : nullptr;
}

bool is_unblockable_origin(const Plan& plan, const Channel& channel) {
  const HttpsTerms* https = https_of_origin(plan, channel);
  return https && (https->is_report_only || https->has_external_links);
}

std::string describe_workload_channel(const Plan& plan, const Channel& channel) {
  const Workload& workload = plan.workloads[channel.workload.value_or(0)];
  if (channel.kind == Channel::Kind::destination) {
    const Destination& destination = workload.destinations[channel.endpoint];
    return fmt::format("receives whatever workload '{}' sends to its destination '{}' ({})", workload.name,
                       destination.name, destination.address());
  }
  if (const BrowserOrigin* origin = browser_origin_of(plan, channel)) {
    return fmt::format(
        "receives each visitor's address and whatever the pages of workload '{}' send to origin {} of port '{}', "
        "without a byte limit or a log entry",
        workload.name, origin->origin, workload.ports[channel.endpoint].name);
  }
  if (channel.kind == Channel::Kind::published_port) {
    return fmt::format("receives whatever workload '{}' sends from its port '{}'", workload.name,
                       workload.ports[channel.endpoint].name);
  }
  if (channel.kind == Channel::Kind::workload_logs) {
    return fmt::format("reads the output of workload '{}' under a ticket, which can contain anything that it holds",
                       workload.name);
  }
  if (channel.kind == Channel::Kind::workload_staff) {
    return fmt::format(
        "{}administers workload '{}' under a ticket, which can show anything that it holds",
        workload.staff && workload.staff->has_rights ? "can test whether an account's id is known, and " : "",
        workload.name);
  }
  if (channel.kind == Channel::Kind::administrators) {
    return fmt::format("administers workload '{}' without a ticket or a log entry, and can read anything that it holds",
                       workload.name);
  }
  if (channel.kind == Channel::Kind::workload_status) {
    return fmt::format(
        "learns whether and when each rollout of workload '{}' succeeds or fails, which the workload can influence",
        workload.name);
  }
  if (channel.kind == Channel::Kind::workload_host) {
    return fmt::format("hosts workload '{}' and reads its output", workload.name);
  }
  return fmt::format(
      "reads the byte counts and blocked attempts of workload '{}', in which the workload could encode data",
      workload.name);
}

std::string with_advice(const Channel& channel, std::string finding) {
  if (channel.kind != Channel::Kind::workload_staff && channel.kind != Channel::Kind::administrators) return finding;
  if (!finding.ends_with('.')) finding += '.';
  return finding +
         " Under 'staff', name a party that may receive this data, such as the trustee or a support team at home. "
         "A waiver of 'staff' counts as giving it to the operator";
}

}  // namespace holdfast::agreement
