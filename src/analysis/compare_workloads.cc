#include "analysis/compare_workloads.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/party_names.h"
#include "agreement/span.h"
#include "agreement/taxonomy.h"
#include "analysis/abroad.h"
#include "analysis/assurances.h"
#include "analysis/browser_border.h"
#include "analysis/danger.h"
#include "analysis/staff_assurances.h"
#include "base/address.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;
using Kind = Change::Kind;

/// True if every calendar window of `inner` lies within one of `outer`. A week can span two months or years.
bool is_window_within(Limit::Window inner, Limit::Window outer) {
  return inner == outer || (inner < outer && inner != Limit::Window::week);
}

/// True if `a` allows nothing that `b` forbids.
bool is_limit_within(const ByteLimit& a, const ByteLimit& b) {
  return a.bytes <= b.bytes && is_window_within(b.window, a.window);
}

/// True if each range of `a` lies within one of `b`. No ranges stand for any address.
bool are_ranges_within(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  if (a.empty() || b.empty()) return b.empty();
  return std::ranges::all_of(a, [&](const std::string& inner_text) {
    const auto inner = AddressRange::parse(inner_text);
    return std::ranges::any_of(b, [&](const std::string& outer_text) {
      const auto outer = AddressRange::parse(outer_text);
      return inner && outer && outer->prefix_bits <= inner->prefix_bits && outer->contains(inner->first);
    });
  });
}

/// True if `b` covers every category that `a` collects.
bool collects_within(const Plan& a_plan, const Workload& a, const Plan& b_plan, const Workload& b) {
  return std::ranges::all_of(a.collects, [&](FieldIndex inner) {
    return std::ranges::any_of(b.collects, [&](FieldIndex outer) {
      return covers(b_plan.collected[outer].category, a_plan.collected[inner].category);
    });
  });
}

std::string audience_text(const Plan& plan, std::optional<PartyIndex> party) {
  return party ? fmt::format("'{}'", plan.parties[*party].name) : "subjects";
}

std::string audience_text(const Plan& plan, const PublishedPort& port) {
  return port.is_staff ? "staff with a ticket" : audience_text(plan, port.party);
}

std::string endpoint_name(const Workload& workload, const Destination& destination) {
  return fmt::format("destination '{}' of workload '{}'", destination.name, workload.name);
}

std::string endpoint_name(const Workload& workload, const PublishedPort& port) {
  return fmt::format("port '{}' of workload '{}'", port.name, workload.name);
}

std::string endpoint_terms(const Plan& plan, const Destination& destination) {
  return fmt::format("{} ({}) of {}, for {}, at most {}", destination.address(), to_string(destination.protocol),
                     audience_text(plan, destination.party), destination.use, destination.limit.text);
}

std::string endpoint_terms(const Plan& plan, const PublishedPort& port) {
  return fmt::format("{} to {}{}{}, from {}, at most {}{}{}", port.port, audience_text(plan, port),
                     port.use.empty() ? "" : ", for ", port.use, ranges_text(port), port.limit.text,
                     port.proxy_protocol ? ", with the PROXY protocol" : https_text(port),
                     port.https ? "; check who controls each name" : "");
}

/// Collects the changes to one workload, destination or port.
struct WorkloadChanges {
  std::string what;  ///< "destination 'mail' of workload 'site'"
  const Plan& plan;
  PartyIndex party = 0;  ///< whose country decides the danger
  std::uint32_t line = 0, old_line = 0;
  std::vector<Change>& out;

  void add(Kind kind, std::string_view text) const {
    const bool is_term = kind == Kind::loosens || kind == Kind::tightens || kind == Kind::alters;
    out.push_back({kind, is_term ? danger_of(kind) : danger_of(kind, Level::clear, plan, party),
                   fmt::format("{} {}", what, text), "", line, old_line});
  }
  void add_if_other(Kind kind, std::string_view verb, std::string_view now, std::string_view was) const {
    if (now != was) add(kind, fmt::format("{} {}; before: {}", verb, now, was));
  }
  void compare_limits(const ByteLimit& was, const ByteLimit& now) const {
    if (was.bytes == now.bytes && was.window == now.window) return;
    add_if_other(is_limit_within(now, was) ? Kind::tightens : Kind::loosens, "sends at most", now.text, was.text);
  }
};

void compare_endpoint(const Plan& before, const Destination& was, const Destination& now,
                      const WorkloadChanges& changes) {
  using Protocol = Destination::Protocol;
  changes.add_if_other(Kind::opens, "is at", now.address(), was.address());
  changes.add_if_other(Kind::opens, "belongs to", audience_text(changes.plan, now.party),
                       audience_text(before, was.party));
  changes.add_if_other(Kind::opens, "is for", now.use, was.use);
  // The gateway always checks the server name of tls, that of smtp only after STARTTLS, and never that of tcp.
  const bool checks_more = was.protocol == Protocol::tcp || now.protocol == Protocol::tls;
  changes.add_if_other(checks_more ? Kind::tightens : Kind::loosens, "uses", to_string(now.protocol),
                       to_string(was.protocol));
  changes.compare_limits(was.limit, now.limit);
}

void compare_app_redirects(const HttpsTerms& was, const HttpsTerms& now, Kind gain, const WorkloadChanges& changes) {
  for (const std::string& target : now.app_redirects) {
    if (std::ranges::count(was.app_redirects, target) == 0)
      changes.add(gain, fmt::format("may redirect to {}, where an app can pass data on", target));
  }
  for (const std::string& target : was.app_redirects) {
    if (std::ranges::count(now.app_redirects, target) == 0)
      changes.add(now.is_report_only ? Kind::alters : Kind::narrows, "loses the redirect target " + target);
  }
}

void compare_external_links(const HttpsTerms& was, const HttpsTerms& now, Kind gain, const WorkloadChanges& changes) {
  if (now.has_external_links && !was.has_external_links) {
    changes.add(gain,
                "gains 'external-links': its pages can send any data to any site in a link's address, and no "
                "prohibition covers that");
  }
  if (was.has_external_links && !now.has_external_links)
    changes.add(now.is_report_only ? Kind::alters : Kind::narrows, "loses 'external-links'");
}

void compare_https(const PublishedPort& was, const PublishedPort& now, const WorkloadChanges& changes) {
  if (!now.https) {
    if (was.https)
      changes.add(Kind::widens, "loses 'https': the trustee does not end its TLS, and its pages can contact any site");
    return;
  }
  if (!was.https) {
    compare_app_redirects({}, *now.https, Kind::alters, changes);
    compare_external_links({}, *now.https, Kind::alters, changes);
    return changes.add(
        now.https->is_report_only ? Kind::alters : Kind::narrows,
        fmt::format("gains 'https' for {} (check who controls each name): {}", fmt::join(now.https->hosts, ", "),
                    now.https->is_report_only ? "it is report-only, so browsers block nothing"
                                              : "browsers block unlisted sites"));
  }
  const HttpsTerms &old = *was.https, &https = *now.https;
  if (https.is_report_only && !old.is_report_only)
    changes.add(Kind::widens, "becomes report-only: its pages can contact any site");
  if (old.is_report_only && !https.is_report_only)
    changes.add(Kind::narrows, "stops being report-only: browsers block unlisted sites");
  if (old.is_isolated && !https.is_isolated)
    changes.add(Kind::widens, "stops being isolated: it can let unlisted sites read a signed-in person's data");
  if (https.is_isolated && !old.is_isolated)
    changes.add(https.is_report_only ? Kind::alters : Kind::narrows, "gains 'isolated'");
  compare_app_redirects(old, https, Kind::widens, changes);
  compare_external_links(old, https, Kind::widens, changes);
  for (const std::string& host : https.hosts) {
    if (std::ranges::count(old.hosts, host) == 0)
      changes.add(Kind::widens,
                  fmt::format("gains the host {}, which its pages may contact; check who controls that name", host));
  }
  for (const std::string& host : old.hosts) {
    if (std::ranges::count(https.hosts, host) == 0) changes.add(Kind::narrows, "loses the host " + host);
  }
}

/// The staff paths of `port` that those of `other` do not cover.
std::vector<std::string> staff_paths_beyond(const PublishedPort& port, const PublishedPort& other) {
  std::vector<std::string> out = port.https ? port.https->staff_paths : std::vector<std::string>();
  if (!other.https) return out;
  for (const std::string& outer : other.https->staff_paths)
    std::erase_if(out, [&outer](const std::string& path) { return (path + '/').starts_with(outer + '/'); });
  return out;
}

void compare_staff_paths(const PublishedPort& was, const PublishedPort& now, const WorkloadChanges& changes) {
  for (const std::string& path : staff_paths_beyond(was, now))
    changes.add(Kind::widens, "loses the staff path " + path);
  for (const std::string& path : staff_paths_beyond(now, was)) changes.add(Kind::narrows, "refuses the path " + path);
}

/// An origin as an endpoint of its workload.
struct PortOrigin : BrowserOrigin {
  std::string name;  ///< "https://cdn.example of port 'web'"
  std::string port;
};

std::vector<PortOrigin> port_origins(const Workload& workload) {
  std::vector<PortOrigin> out;
  for (const PublishedPort& port : workload.ports) {
    if (!port.https) continue;
    for (const BrowserOrigin& each : port.https->origins)
      out.push_back({each, fmt::format("{} of port '{}'", each.origin, port.name), port.name});
  }
  return out;
}

std::string endpoint_name(const Workload& workload, const PortOrigin& origin) {
  return fmt::format("origin {} of workload '{}'", origin.name, workload.name);
}

std::string endpoint_terms(const Plan& plan, const PortOrigin& origin) {
  return fmt::format("to {}, for {}, without a byte limit", audience_text(plan, origin.party), origin.use);
}

void compare_endpoint(const Plan& before, const PortOrigin& was, const PortOrigin& now,
                      const WorkloadChanges& changes) {
  changes.add_if_other(Kind::opens, "belongs to", audience_text(changes.plan, now.party),
                       audience_text(before, was.party));
  changes.add_if_other(Kind::opens, "is for", now.use, was.use);
}

void compare_endpoint(const Plan& before, const PublishedPort& was, const PublishedPort& now,
                      const WorkloadChanges& changes) {
  const auto use = [](const PublishedPort& port) { return port.use.empty() ? "no stated use" : port.use; };
  changes.add_if_other(Kind::opens, "has the port number", std::to_string(now.port), std::to_string(was.port));
  changes.add_if_other(was.is_for_subjects() && now.is_staff ? Kind::narrows : Kind::opens, "is published to",
                       audience_text(changes.plan, now), audience_text(before, was));
  changes.add_if_other(Kind::opens, "is for", use(now), use(was));
  compare_https(was, now, changes);
  compare_staff_paths(was, now, changes);
  const auto tells_address = [](const PublishedPort& port) { return port.proxy_protocol || port.https.has_value(); };
  if (tells_address(now) && !tells_address(was)) changes.add(Kind::widens, "tells the workload each client's address");
  if (tells_address(was) && !tells_address(now)) {
    changes.add(Kind::narrows, "no longer tells the workload each client's address");
  }
  const bool is_narrower = are_ranges_within(now.from, was.from);
  if (!is_narrower || !are_ranges_within(was.from, now.from)) {
    changes.add_if_other(is_narrower ? Kind::tightens : Kind::loosens, "accepts connections from", ranges_text(now),
                         ranges_text(was));
  }
  changes.compare_limits(was.limit, now.limit);
}

/// Compares the destinations, ports or origins of two versions of a workload, by name.
template <class Endpoint>
void compare_endpoints(const Plan& before, const Workload& was, const Plan& after, const Workload& now,
                       const std::vector<Endpoint>& earlier, const std::vector<Endpoint>& current,
                       std::vector<Change>& out) {
  const auto party_of = [](const Workload& workload, std::optional<PartyIndex> party) {
    return party.value_or(workload.party);
  };
  for (const Endpoint& endpoint : current) {
    WorkloadChanges changes{endpoint_name(now, endpoint), after, party_of(now, endpoint.party), endpoint.line, 0, out};
    const auto old = std::ranges::find(earlier, endpoint.name, &Endpoint::name);
    if (old == earlier.end()) {
      changes.add(Kind::opens, "is new: " + endpoint_terms(after, endpoint));
      continue;
    }
    changes.old_line = old->line;
    compare_endpoint(before, *old, endpoint, changes);
  }
  for (const Endpoint& old : earlier) {
    if (std::ranges::count(current, old.name, &Endpoint::name) > 0) continue;
    const WorkloadChanges changes{endpoint_name(was, old), before, party_of(was, old.party), 0, old.line, out};
    changes.add(Kind::closes, "is removed: " + endpoint_terms(before, old));
  }
}

/// `what` is what the tickets give access to.
void compare_ticket_access(std::string_view what, const Plan& before, const LogAccess& old, const Plan& after,
                           const LogAccess& logs, std::vector<Change>& out) {
  const auto old_names = names_of(before, old.readers), names = names_of(after, logs.readers);
  const auto access_of = [what](const Plan& plan, PartyIndex reader) {
    return fmt::format("the access of {} to {}", audience_text(plan, reader), what);
  };
  for (const PartyIndex reader : logs.readers) {
    const WorkloadChanges changes{access_of(after, reader), after, reader, logs.line, old.line, out};
    if (std::ranges::count(old_names, after.parties[reader].name) == 0) {
      changes.add(Kind::opens,
                  fmt::format("is new: {}under a ticket {}", logs.use.empty() ? "" : "for " + logs.use + ", ",
                              approval_text(after, logs)));
      continue;
    }
    changes.add_if_other(Kind::opens, "is for", logs.use, old.use);
    const bool has_same_approver =
        before.parties[old.request.approver].name == after.parties[logs.request.approver].name;
    const Kind unless_longer = has_same_approver ? Kind::tightens : Kind::alters;
    changes.add_if_other(logs.request.at_most > old.request.at_most ? Kind::loosens : unless_longer, "needs a ticket",
                         approval_text(after, logs), approval_text(before, old));
  }
  for (const PartyIndex reader : old.readers) {
    if (std::ranges::count(names, before.parties[reader].name) > 0) continue;
    WorkloadChanges{access_of(before, reader), before, reader, 0, old.line, out}.add(Kind::closes, "is removed");
  }
}

/// Removing an origin looks like a restriction, but browsers obey only an enforced list.
void add_unblocked_origins(const Plan& before, const Workload& was, const Workload& now, std::vector<Change>& out) {
  const std::vector<PortOrigin> listed = port_origins(now);
  for (const PortOrigin& old : port_origins(was)) {
    const PublishedPort* port = now.find_port(old.port);
    if (!port) continue;
    const bool has_border = port->https && !port->https->is_report_only;
    if (has_border && !port->https->has_external_links) continue;
    if (std::ranges::count(listed, old.name, &PortOrigin::name) > 0) continue;
    const WorkloadChanges changes{endpoint_name(was, old), before, old.party, port->line, old.line, out};
    changes.add(Kind::alters, has_border
                                  ? "is unlisted, but external links still reach it"
                                  : "is unlisted but not blocked, because the port has no border in the browser");
  }
}

void compare_all_endpoints(const Plan& before, const Workload& was, const Plan& after, const Workload& now,
                           std::vector<Change>& out) {
  compare_endpoints(before, was, after, now, was.destinations, now.destinations, out);
  compare_endpoints(before, was, after, now, was.ports, now.ports, out);
  compare_endpoints(before, was, after, now, port_origins(was), port_origins(now), out);
  add_unblocked_origins(before, was, now, out);
  const std::string& name = now.name.empty() ? was.name : now.name;
  compare_ticket_access(fmt::format("the output of workload '{}'", name), before, was.logs.value_or(LogAccess()), after,
                        now.logs.value_or(LogAccess()), out);
  compare_ticket_access(fmt::format("the code of workload '{}'", name), before, was.code.value_or(LogAccess()), after,
                        now.code.value_or(LogAccess()), out);
  if (now.staff && has_uncounted_administrators(was)) return;  // compare_staff_rights reports the protection.
  compare_ticket_access(fmt::format("the administration of workload '{}'", name), before,
                        was.staff.value_or(StaffAccess()), after, now.staff.value_or(StaffAccess()), out);
}

void compare_mirrored_rights(const StaffAccess& was, const StaffAccess& now, const WorkloadChanges& changes) {
  for (const std::string& id : now.except) {
    if (std::ranges::count(was.except, id) == 0)
      changes.add(Kind::opens, fmt::format("lets the account '{}' be an administrator without a ticket", id));
  }
  for (const std::string& id : was.except) {
    if (std::ranges::count(now.except, id) == 0)
      changes.add(Kind::tightens, fmt::format("no longer excepts the account '{}', which loses its rights", id));
  }
  changes.add_if_other(now.confirm_within > was.confirm_within ? Kind::loosens : Kind::tightens,
                       "closes its ports if the end of rights is unconfirmed for", span_text(now.confirm_within),
                       span_text(was.confirm_within));
}

/// Removing the term closes the staff's channel, but frees every administrator from tickets.
void compare_staff_rights(const Workload& was, const Workload& now, WorkloadChanges changes) {
  if (now.staff) changes.line = now.staff->line;
  if (was.staff) changes.old_line = was.staff->line;
  const auto add_loss = [&changes](std::string_view text) {
    changes.out.push_back(
        unbound(Kind::opens, fmt::format("{} {}", changes.what, text), changes.line, changes.old_line));
  };
  const bool had_rights = was.staff && was.staff->has_rights;
  const std::string loss_of_rights =
      !now.staff || !now.staff->has_rights
          ? ""
          : fmt::format(
                "its present administrators lose them{}, and its ports are closed until the mirror confirms that",
                now.staff->except.empty() ? "" : ", except " + excepted_text(*now.staff));
  if (now.staff && has_uncounted_administrators(was)) {
    std::vector<std::string> readers;
    readers.reserve(now.staff->readers.size());
    for (const PartyIndex each : now.staff->readers) readers.push_back(party_and_countries(changes.plan, each));
    changes.add(
        Kind::tightens,
        fmt::format("gives administrator's rights only to staff of {}, under a ticket {}: {}",
                    fmt::join(readers, " or "), approval_text(changes.plan, *now.staff),
                    now.staff->has_rights ? loss_of_rights
                                          : "the operator states that its public ports have no privileged accounts"));
  } else if (!now.staff) {
    if (was.staff && !now.ports.empty())
      add_loss("loses 'staff': its administrators need no ticket, and can read uncounted data from any country");
  } else if (!now.staff->has_rights) {
    if (had_rights) add_loss("has 'rights: none': nothing detects or revokes an administrator's rights any more");
  } else if (had_rights) {
    compare_mirrored_rights(*was.staff, *now.staff, changes);
  } else {
    changes.add(Kind::alters, "gives administrator's rights only by ticket: " + loss_of_rights);
  }
}

void compare_workload_terms(const Plan& before, const Workload& was, const Workload& now,
                            const WorkloadChanges& changes) {
  const Plan& after = changes.plan;
  changes.add_if_other(Kind::opens, "runs as", audience_text(after, now.party), audience_text(before, was.party));
  if (now.answers_all_names && !was.answers_all_names) {
    changes.add(Kind::loosens,
                "gets a made-up address for every name: its lookups are no longer logged. No query leaves, and "
                "connections stay blocked and logged");
  } else if (was.answers_all_names && !now.answers_all_names) {
    changes.add(Kind::tightens, "gets addresses only for agreed names, and its other lookups are logged");
  }
  if (!collects_within(after, now, before, was)) {
    changes.add_if_other(Kind::widens, "collects", collected_text(after, now), collected_text(before, was));
  } else if (!collects_within(before, was, after, now)) {
    changes.add_if_other(Kind::narrows, "collects, on the operator's word,", collected_text(after, now),
                         collected_text(before, was));
  }
}

}  // namespace

void compare_workloads(const Plan& before, const Plan& after, std::vector<Change>& out) {
  const Workload none;
  for (const Workload& now : after.workloads) {
    const Workload* const was = before.find_workload(now.name);
    const WorkloadChanges changes{fmt::format("workload '{}'", now.name), after, now.party, now.line,
                                  was != nullptr ? was->line : 0,         out};
    if (was != nullptr) {
      compare_workload_terms(before, *was, now, changes);
    } else {
      changes.add(Kind::opens, fmt::format("is new: it runs as {} and collects {}. The trustee hosts it, and auditors "
                                           "read its byte counts and blocked attempts",
                                           audience_text(after, now.party), collected_text(after, now)));
    }
    const bool was_kubernetes = was != nullptr && was->is_kubernetes;
    if (now.is_kubernetes && !was_kubernetes) {
      changes.add(Kind::loosens,
                  "runs on Kubernetes: the absence of a second route rests on the trustee, and the operator sees the "
                  "status words of rollouts");
    }
    if (was_kubernetes && !now.is_kubernetes) changes.add(Kind::tightens, "runs under runc; before: on Kubernetes");
    const bool had_status = was != nullptr && was->has_release_status;
    if (!now.is_kubernetes && now.has_release_status && !had_status)
      changes.add(Kind::loosens, "lets the operator see whether each release is ready or has failed");
    if (!was_kubernetes && had_status && !now.has_release_status)
      changes.add(Kind::tightens, "no longer lets the operator see whether a release is ready or has failed");
    compare_all_endpoints(before, was != nullptr ? *was : none, after, now, out);
    compare_staff_rights(was != nullptr ? *was : none, now, changes);
  }
  for (const Workload& was : before.workloads) {
    if (after.find_workload(was.name) != nullptr) continue;
    const WorkloadChanges changes{fmt::format("workload '{}'", was.name), before, was.party, 0, was.line, out};
    changes.add(Kind::closes, "is removed");
    compare_all_endpoints(before, was, after, none, out);
  }
  // A party that keeps its flows and loses its workload can take the data anywhere.
  for (const Workload& was : before.workloads) {
    const auto party = after.find_party(before.parties[was.party].name);
    if (!party || after.workload_of(*party) != nullptr) continue;
    const auto reaches_party = [&](const Channel& channel) { return channel.to == party; };
    if (std::ranges::none_of(after.channels, reaches_party)) continue;
    out.push_back(unbound(Kind::loosens,
                          fmt::format("{} is no longer confined: it still receives data, and Holdfast does not "
                                      "restrict where it sends it",
                                      audience_text(after, party)),
                          after.parties[*party].line, was.line));
  }
}

}  // namespace holdfast::analysis
