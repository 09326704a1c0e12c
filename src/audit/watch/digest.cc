#include "audit/watch/digest.h"

#include <fmt/format.h>

#include <algorithm>

#include "audit/report/possible_transfers.h"
#include "audit/report/staff.h"
#include "audit/watch/message.h"
#include "base/plain.h"
#include "ledger/governance/custody_json.h"

namespace holdfast::watch {
namespace {

/// A forged log can name any number of flows.
constexpr std::size_t kDigestRowsMax = 500;

/// Names, each with its form.
using Contents = std::set<std::pair<std::string, std::string>>;

std::string countries_text(const std::vector<std::string>& countries) {
  return countries.empty() ? "country unknown" : fmt::format("{}", fmt::join(countries, ", "));
}

void add_transfer(Digest& digest, const report::Party& to, const std::string& route, const Contents& contents,
                  const Amount& amount, bool is_workload = false) {
  if (!to.abroad && !to.role.empty()) return;  // A party that the agreement does not name could be anywhere.
  Transfer transfer{scrub(to.name), countries_text(to.countries), scrub(route), {}, {}, is_workload};
  for (const auto& [name, form] : contents) {
    std::string& list = form == "clear" ? transfer.clear : transfer.masked;
    if (!list.empty()) list += ", ";
    list += scrub(form == "clear" ? name : fmt::format("{} ({})", name, form));
  }
  if (digest.transfers.size() == kDigestRowsMax && !digest.transfers.contains(transfer)) {
    digest.unlisted += amount.times;
    return;
  }
  Amount& sum = digest.transfers[transfer];
  verify::add_saturating(sum.times, amount.times);
  verify::add_saturating(sum.records, amount.records);
  verify::add_saturating(sum.bytes, amount.bytes);
  sum.is_withheld |= amount.is_withheld;
}

void add_uncounted(Digest& digest, const report::Report& counted) {
  const auto add = [&digest](std::string_view label, const std::set<std::string>& sentences) {
    for (const std::string& each : sentences) {
      std::string line = std::string(label) + to_plain(each);
      if (std::ranges::count(digest.uncounted, line) == 0) digest.uncounted.push_back(std::move(line));
    }
  };
  add(kHeldAbroad, counted.exposure.custodians);
  add(kPossibleTransfer, report::possible_transfers(counted, digest.since));
  add("", counted.exposure.lesser);
}

}  // namespace

void add_to_digest(Digest& digest, const report::Report& counted, const ledger::Ledger& ledger) {
  digest.entries += counted.entries;
  digest.unlisted += counted.not_listed;
  for (const report::Flow& flow : counted.flows) {
    if (flow.releases == 0) continue;
    Contents contents;
    for (const report::Item& item : flow.items) contents.emplace(item.collection + "." + item.field, item.form);
    add_transfer(digest, flow.party, "flow " + flow.name, contents,
                 {flow.releases, flow.records, flow.bytes, flow.trace.withheld});
  }
  for (const report::Disclosure& each : counted.disclosures) {
    Contents contents;
    for (const auto& learned : each.learned) contents.emplace(learned.name, learned.item.form);
    std::string route = each.channel;
    if (const auto flow = each.flow) route += " in flow " + counted.flows[*flow].name;
    add_transfer(digest, each.party, route, contents, {each.trace.entries.count()});
  }
  for (const report::Endpoint& each : counted.workloads.endpoints) {
    if (!each.party) continue;
    const verify::EndpointTraffic& traffic = each.traffic;
    const std::string name = traffic.is_logs ? "the logs" : fmt::format("{} {}", traffic.kind(), traffic.name);
    add_transfer(digest, *each.party, name + " of workload " + traffic.workload, each.holds,
                 {traffic.connections, 0, traffic.sent, traffic.is_withheld}, true);
  }
  add_uncounted(digest, counted);
  if (counted.entries > 0 || !ledger.plan()) return;
  // The counter learns the agreement only with an entry.
  report::Report idle;
  idle.exposure.add(*ledger.plan());
  idle.custody = ledger::custody_json(ledger, digest.since);
  report::add_staff_history(idle, ledger, ledger.time(digest.since));
  add_uncounted(digest, idle);
}

}  // namespace holdfast::watch
