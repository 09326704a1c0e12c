#include "audit/report/access.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "agreement/checks/channels.h"
#include "agreement/checks/shares.h"
#include "agreement/party_names.h"
#include "agreement/sections/mail_sign_in.h"
#include "analysis/abroad.h"
#include "base/json_access.h"
#include "ledger/governance/custody_json.h"
#include "ledger/subjects/mail_sign_in.h"
#include "audit/report/custody_text.h"

namespace holdfast::report {
namespace {

using ledger::Ledger;

constexpr UnixMillis kNoEnd = std::numeric_limits<UnixMillis>::max();

template <class... Kinds>
bool is_one_of(const evidence::Event& event) {
  return (std::holds_alternative<Kinds>(event) || ...);
}

AccessGround ground_of(const Ledger::Suspension& order, const std::string& purpose) {
  return {order.entry, order.says.says() + ": " + purpose, order.signed_by};
}

/// The parties that have these keys. A key's own name is whatever its maker chose.
std::vector<std::string> owners_of(const std::vector<std::string>& keys, const agreement::Plan& plan) {
  std::vector<std::string> out;
  for (const agreement::Party& party : plan.parties) {
    if (party.key && std::ranges::find(keys, party.key->text()) != keys.end()) out.push_back(party.name);
  }
  return out;
}

std::vector<std::string> besides_fields(const agreement::Plan& plan, std::size_t flow) {
  using Kind = agreement::Channel::Kind;
  std::vector<std::string> out;
  for (const agreement::Channel& channel : plan.channels) {
    const Kind kind = channel.kind;
    const bool is_listed = kind == Kind::lookup || kind == Kind::query || kind == Kind::count ||
                           kind == Kind::references || kind == Kind::file_link || kind == Kind::parent_status;
    if (is_listed && channel.flow == flow)
      out.push_back(fmt::format("{} {}", channel.to ? "it" : "anybody", describe(plan, channel)));
  }
  return out;
}

/// The first moment after `at` at which something ends without an entry.
UnixMillis next_end(const Ledger& ledger, UnixMillis at) {
  UnixMillis next = kNoEnd;
  const auto ends = [&](UnixMillis end) { next = end > at ? std::min(next, end) : next; };
  for (const auto& each : ledger.suspensions(at)) ends(each.says.until.value_or(kNoEnd));
  for (const auto& each : ledger.emergencies()) ends(each.until);
  for (const auto& each : ledger.tickets()) ends(each.until);
  for (const agreement::Flow& flow : ledger.plan()->flows) {
    if (const auto until = ledger.plan()->until_of(flow)) ends(until->ends());
  }
  if (const auto& until = ledger.plan()->until; until && !ledger.plan()->workloads.empty()) ends(until->ends());
  return next;
}

/// Asks the ledger, which also decided at the border, at each moment of the period at which its answer can change.
class AccessTracker final : public verify::Listener {
 public:
  AccessTracker(Period period, Access& out) : period_(period), out_(out) {}

  void on_entry(std::uint64_t index, const evidence::Entry& entry, const Ledger& before) override {
    using namespace evidence;
    const UnixMillis at = before.time(entry.at);
    catch_up(before, at);
    if (at < period_.until && before.plan() && is_one_of<EscrowFetched>(entry.event))
      out_.escrows.insert(describe_keyholders(*before.plan()));
    if (is_one_of<AgreementAdopted, OrderGiven, EmergencyEnded, TicketEnded, ModuleReleased, ModuleWithdrawn,
                  ServerStarted>(entry.event)) {
      next_look_ = std::max(at, period_.from);
      if (before.admit(entry)) note_signatures(index, entry, before);
    }
    if (!period_.holds(at)) return;
    if (const auto* one = std::get_if<Released>(&entry.event)) {
      count({one->to, one->flow, std::nullopt});
      if (!entry.is_withheld() && one->ticket) count({one->to, one->flow, one->ticket});
    }
    if (const auto* sums = std::get_if<AggregateReleased>(&entry.event)) count({sums->to, sums->flow, std::nullopt});
    if (is_one_of<SubjectExported>(entry.event)) count({entry.party, "", std::nullopt});
    if (const auto* connected = std::get_if<WorkloadConnected>(&entry.event)) {
      const Reservation& its = connected->reserved;
      count({its.to, endpoint_key(its.workload, its.destination), std::nullopt});
    }
    if (const auto* read = std::get_if<WorkloadLogRead>(&entry.event); read && read->ticket) {
      count({entry.party, endpoint_key(read->workload, ""), read->ticket});
    }
  }

  void on_end(const Ledger& ledger) override {
    catch_up(ledger, period_.until);
    if (!ledger.plan()) return;
    for (const ledger::StaffRights::Period& each : ledger.staff().periods(ledger.time(period_.from))) {
      if (each.party.empty() && each.from < period_.until && each.until >= period_.from)
        out_.workloads[each.workload].had_unticketed_rights = true;
    }
    note_custodians(ledger.custody());
    const boost::json::object custody = ledger::custody_json(ledger, period_.until);
    const auto& gaps = ledger.custody().gaps;
    for (std::size_t i = 0; i < gaps.size(); ++i) {
      if (gaps[i].at >= period_.from) out_.gaps.push_back(gap_text(json_items(custody, "gaps")[i]));
    }
  }

 private:
  using Key = std::tuple<std::string, std::string, std::optional<std::uint64_t>>;  // party, flow, ticket

  /// Stands in the place of a flow's name, which cannot contain a space.
  static std::string endpoint_key(const std::string& workload, const std::string& endpoint) {
    return workload + " " + endpoint;
  }

  void note_custodians(const ledger::Custody& custody) {
    for (const ledger::Custody::Holder& each : custody.holders) {
      if (each.since >= period_.until) continue;
      const bool is_current = each.is_current(period_.until - 1);
      if (each.role == ledger::Custody::Holder::Role::trustee && is_current) {
        out_.trustee = each.party;
      } else if (is_current || !each.took_over) {
        out_.other_custodians.push_back(holder_text(ledger::holder_json(each, period_.until)));
      }
    }
  }

  void note_signatures(std::uint64_t index, const evidence::Entry& entry, const Ledger& before) {
    if (is_one_of<evidence::AgreementAdopted>(entry.event)) {
      adoption_ = index;
      previous_ = before.plan();
    } else if (const auto* released = std::get_if<evidence::ModuleReleased>(&entry.event)) {
      const char* what = before.plan()->find_workload(released->module) ? "workload" : "sealed module";
      modules_[released->module] = {index, fmt::format("{} {} version {}", what, released->module, released->version),
                                    owners_of(released->signed_by, *before.plan())};
    }
  }

  void count(const Key& key) {
    if (const auto found = current_.find(key); found != current_.end()) ++out_.spans[found->second].releases;
  }

  void catch_up(const Ledger& ledger, UnixMillis until) {
    for (; ledger.plan() && next_look_ <= until && next_look_ < period_.until;
         next_look_ = next_end(ledger, next_look_)) {
      note_workloads(ledger, next_look_);
      auto ended = std::exchange(current_, {});
      for (AccessWay& way : ways(ledger, next_look_)) {
        const bool is_named_by_flow = way.workload.empty() && !way.is_sign_in;
        const Key key{way.party, is_named_by_flow ? way.flow : endpoint_key(way.workload, way.is_staff ? " staff" : way.endpoint + way.origin), way.ticket};
        if (const auto was = ended.find(key); was != ended.end() && out_.spans[was->second].way == way) {
          current_.insert(ended.extract(was));
        } else {
          current_[key] = out_.spans.size();
          out_.spans.push_back({std::move(way), next_look_, period_.until, 0});
        }
      }
      for (const auto& [key, span] : ended) out_.spans[span].until = next_look_;
    }
  }

  void note_workloads(const Ledger& ledger, UnixMillis at) {
    const agreement::Plan& plan = *ledger.plan();
    for (const agreement::Workload& workload : plan.workloads) {
      WorkloadAccess& access = out_.workloads[workload.name];
      access.is_kubernetes = access.is_kubernetes || workload.is_kubernetes;
      for (const agreement::PartyIndex auditor : plan.auditors) access.auditors.insert(plan.parties[auditor].name);
      if (!ledger.may_run(workload.name) || !ledger.may_send(workload, std::nullopt, at)) continue;
      for (const agreement::PublishedPort& port : workload.ports) {
        if (port.is_for_subjects()) access.subject_ports.insert(port.name);
      }
      access.has_uncounted_administrators |= analysis::has_uncounted_administrators(workload);
    }
  }

  std::vector<AccessWay> ways(const Ledger& ledger, UnixMillis at) const {
    const agreement::Plan& plan = *ledger.plan();
    const AccessGround agreed{adoption_, fmt::format("agreement {} version {}", plan.agreement, plan.version),
                              owners_of(ledger.adoptions().back().signed_by, previous_ ? *previous_ : plan)};
    const auto way_to = [&](const agreement::Party& party, const Result<void>& open) {
      return AccessWay{party.name,
                       "",
                       "",
                       party.countries,
                       agreement::names_of(plan, party.shares_with),
                       open ? "" : open.error().what,
                       std::nullopt,
                       {agreed}};
    };
    std::vector<AccessWay> out;
    for (const agreement::PartyIndex party : plan.served_by) {
      out.push_back(way_to(plan.parties[party], ledger.may_receive(plan.parties[party].name, at)));
    }
    for (const agreement::PartyIndex party : parties_with_codes(plan))
      out.emplace_back(way_to(plan.parties[party], ledger::may_sign_in_by_mail(plan, ledger, at))).is_sign_in = true;
    for (std::size_t index = 0; index < plan.flows.size(); ++index) {
      const agreement::Flow& flow = plan.flows[index];
      if (flow.makes) continue;
      AccessWay way = way_to(plan.parties[flow.to], ledger.may_flow(static_cast<agreement::FlowIndex>(index), at));
      way.flow = flow.name;
      way.gives = flow.gives_json;
      way.besides = besides_fields(plan, index);
      add_flow(ledger, flow, std::move(way), at, out);
    }
    for (const agreement::Workload& workload : plan.workloads) {
      const auto add = [&](const std::string& endpoint, agreement::PartyIndex party, bool is_port, const Result<void>& open) {
        AccessWay& way = out.emplace_back(way_to(plan.parties[party], open));
        way.workload = workload.name;
        way.endpoint = endpoint;
        way.is_port = is_port;
        if (way.shut.empty() && !ledger.may_run(workload.name)) way.shut = "the workload had no release";
        const auto release = modules_.find(workload.name);
        if (way.shut.empty() && release != modules_.end()) way.grounds.push_back(release->second);
      };
      for (const agreement::Destination& each : workload.destinations)
        add(each.name, each.party, false, ledger.may_send(workload, each.party, at));
      for (const agreement::PublishedPort& each : workload.ports) {
        const Result<void> open = ledger.may_send(workload, each.party, at);
        if (each.party) add(each.name, *each.party, true, open);
        if (!each.https) continue;
        const agreement::HttpsTerms& https = *each.https;
        for (const agreement::BrowserOrigin& origin : https.origins) {
          // The suspension of an origin's party blocks nothing on a report-only port, and never a link.
          const bool follows_port = !open || https.is_report_only || https.has_external_links;
          add(each.name, origin.party, true, follows_port ? open : ledger.may_send(workload, origin.party, at));
          out.back().origin = origin.origin;
        }
      }
      const auto add_readers = [&](const agreement::LogAccess& terms, bool is_staff) {
        for (const agreement::PartyIndex reader : terms.readers) {
          AccessWay way = way_to(plan.parties[reader], ledger.may_send(workload, reader, at));
          way.workload = workload.name;
          way.is_staff = is_staff;
          add_log_reader(ledger, std::move(way), at, out);
        }
      };
      if (workload.logs) add_readers(*workload.logs, false);
      if (workload.staff) add_readers(*workload.staff, true);
    }
    return out;
  }

  /// Adds a way for each of the reader's open tickets, or one that is shut.
  static void add_log_reader(const Ledger& ledger, AccessWay way, UnixMillis at, std::vector<AccessWay>& out) {
    const std::size_t known = out.size();
    if (way.shut.empty()) {
      add_tickets(ledger, way, at, out);
      way.shut = "no ticket was open";
    }
    if (out.size() == known) out.push_back(std::move(way));
  }

  /// Adds a way for each open ticket, and one for all of them. Which to keep is known only at the end of the log.
  static void add_tickets(const Ledger& ledger, const AccessWay& way, UnixMillis at, std::vector<AccessWay>& out) {
    AccessWay all = way;
    for (const auto& each : ledger.tickets()) {
      const bool is_its = way.workload.empty() ? each.flow == way.flow : each.flow == way.workload && each.party == way.party;
      const auto wanted = way.is_staff ? agreement::TicketFor::staff : agreement::TicketFor::data;
      if (!is_its || each.opens() != wanted || !each.stands(at) || !each.answer) continue;
      out.push_back(way);
      out.back().ticket = each.number;
      out.back().grounds.push_back(ground_of(*each.answer, each.purpose));
      all.grounds.push_back(out.back().grounds.back());
      all.all_tickets = true;
    }
    if (all.all_tickets) out.push_back(std::move(all));
  }

  /// Adds a way for each ticket of a flow that gives by request, and one for any other flow.
  void add_flow(const Ledger& ledger, const agreement::Flow& flow, AccessWay way, UnixMillis at,
                std::vector<AccessWay>& out) const {
    if (way.shut.empty() && flow.runs_module()) {
      if (!ledger.released_module(flow.module)) way.shut = "no sealed module was released for it";
      if (const auto found = modules_.find(flow.module); way.shut.empty() && found != modules_.end())
        way.grounds.push_back(found->second);
    }
    const std::size_t known = out.size();
    switch (flow.by) {
      case agreement::Flow::By::itself:
        break;
      case agreement::Flow::By::emergency:
        for (const auto& each : ledger.emergencies()) {
          if (each.flow() == flow.name && each.stands(at))
            way.grounds.push_back(ground_of(each.opened, each.opened.says.reason));
        }
        break;
      case agreement::Flow::By::request:
        if (!way.shut.empty()) break;
        add_tickets(ledger, way, at, out);
        way.shut = "no ticket was open";
        break;
    }
    if (out.size() == known) out.push_back(std::move(way));
  }

  const Period period_;
  Access& out_;
  UnixMillis next_look_ = kNoEnd;
  std::uint64_t adoption_ = 0;   ///< the entry of the agreement in force
  agreement::PlanPtr previous_;  ///< whose keys signed that; null for the first
  std::map<std::string, AccessGround> modules_;
  std::map<Key, std::size_t> current_;  ///< places in Access::spans
};

}  // namespace

Result<Access> find_access(verify::Options options, Period period) {
  Access out;
  AccessTracker tracker(period, out);
  options.listener = &tracker;
  HF_TRY(out.evidence, verify::verify(options));
  std::erase_if(out.spans, [&](const AccessSpan& span) {
    // An entry about a workload names its ticket in public.
    return out.evidence.partial && span.way.workload.empty() ? span.way.ticket.has_value() : span.way.all_tickets;
  });
  std::erase_if(out.spans, [](const AccessSpan& span) { return span.from == span.until && span.releases == 0; });
  std::ranges::sort(out.spans, {}, [](const AccessSpan& span) {
    return std::tie(span.way.party, span.way.workload, span.way.endpoint, span.way.origin, span.way.flow, span.way.is_sign_in,
                    span.way.is_staff,
                    span.from, span.until, span.way.ticket);
  });
  return out;
}

}  // namespace holdfast::report
