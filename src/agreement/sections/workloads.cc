// Parses the section `workloads`.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/sections/https.h"
#include "agreement/sections/staff.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"
#include "agreement/taxonomy.h"
#include "base/address.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kWorkloadsMax = 16, kDestinationsMax = 64, kPortsMax = 8, kCollectedMax = 200, kRangesMax = 256;
/// The gateway listens on these inside the sandbox (workload/sandbox/network.h).
constexpr std::uint16_t kGatewayPortFirst = 65001, kGatewayPortLast = 65003;
constexpr std::array<std::string_view, 3> kProtocols{"tls", "tcp", "smtp"};

/// The name becomes part of a signed statement, a path and a systemd unit's name.
bool is_workload_name(std::string_view name) {
  return std::ranges::all_of(name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; });
}

std::uint16_t read_port_number(const Terms& terms, Draft& draft) {
  const Node* node = terms.required("port", "a TCP port such as 443");
  const auto number = node ? number_of(*node, "a TCP port from 1 to 65535", 65535, draft.findings) : std::nullopt;
  return static_cast<std::uint16_t>(number.value_or(0));
}

ByteLimit read_byte_limit(const Terms& terms, bool per_address, Draft& draft) {
  const std::string_view expected =
      per_address ? "a limit such as '100MiB per address and hour' (in B, KiB, MiB, GiB or TiB)"
                  : "a limit such as '10MiB per day' (in B, KiB, MiB, GiB or TiB per hour, day, week, month or year)";
  const Node* node = terms.required("limit", expected);
  const std::string* text = node ? text_of(*node, expected, draft.findings) : nullptr;
  if (!text) return {};
  const std::string_view separator = per_address ? " per address and " : " per ";
  const std::size_t at = text->find(separator);
  if (at != std::string::npos) {
    const auto bytes = parse_bytes(std::string_view(*text).substr(0, at));
    const auto window = parse_window(std::string_view(*text).substr(at + separator.size()));
    if (bytes && window && (!per_address || *window == Limit::Window::hour)) return {*bytes, *window, *text};
  }
  add_expected("agreement.limit.malformed", *node, expected, draft.findings);
  return {};
}

void read_host(const Node& node, Destination& out, Draft& draft) {
  constexpr std::string_view kExpected =
      "one DNS name in lower case, such as api.example.com, or an IP address; no scheme, port, path or wildcard";
  const std::string* text = text_of(node, kExpected, draft.findings);
  if (!text) return;
  const auto address = IpAddress::parse(*text);
  out.host = address ? address->text() : *text;
  if (!address && !is_host_name(*text)) {
    add_expected("agreement.destination.host", node, kExpected, draft.findings);
  } else if (out.host == "localhost" || out.host == "127.0.0.1" || out.host == "::1") {
    draft.findings.add("agreement.destination.host", node.at,
                       "inside the sandbox this address is the workload itself; its containers need no destination "
                       "to reach each other");
  }
}

void read_destination(const Node::Member& member, Workload& workload, Draft& draft) {
  Destination out;
  out.name = member.key;
  out.line = member.at.line;
  const Terms terms(member.value, "a destination", {"host", "port", "protocol", "party", "use", "limit"},
                    draft.findings);
  if (const Node* node = terms.required("host", "a DNS name or an IP address")) read_host(*node, out, draft);
  out.port = read_port_number(terms, draft);
  const Node* protocol = terms.optional("protocol");
  if (const std::string* text = protocol ? text_of(*protocol, "tls, tcp or smtp", draft.findings) : nullptr) {
    const auto* const found = std::ranges::find(kProtocols, *text);
    if (found == kProtocols.end()) {
      draft.findings.add_unknown("agreement.destination.protocol", protocol->at, *text,
                                 "is not a protocol; expected tls, tcp or smtp", kProtocols);
    } else {
      out.protocol = static_cast<Destination::Protocol>(found - kProtocols.begin());
    }
  }
  if (const Node* node = terms.required("party", "the party behind this host")) {
    out.party = resolve_party(*node, draft).value_or(0);
  }
  out.use = read_use(terms, draft);
  out.limit = read_byte_limit(terms, false, draft);
  for (const Destination& other : workload.destinations) {
    if (out.host.empty() || other.host != out.host || other.port != out.port) continue;
    draft.findings.add("agreement.destination.repeated", member.at,
                       fmt::format("destination '{}' (line {}) has the same host and port", other.name, other.line));
  }
  workload.destinations.push_back(std::move(out));
}

void read_ranges(const Node& node, PublishedPort& out, Draft& draft) {
  constexpr std::string_view kExpected = "address ranges such as 192.0.2.0/24, with zeros after the prefix";
  const std::size_t findings_before = draft.findings.count();
  each_text(node, kExpected, true, draft.findings, [&](const Node& item) {
    if (!AddressRange::parse(item.text)) add_expected("agreement.port.range", item, kExpected, draft.findings);
    out.from.push_back(item.text);
  });
  if (draft.findings.count() == findings_before && (out.from.empty() || out.from.size() > kRangesMax)) {
    draft.findings.add("agreement.port.range", node.at,
                       fmt::format("expected 1 to {} ranges; omit 'from' to accept any address", kRangesMax));
  }
}

/// For a port that tells the workload each client's address. The address then also counts as given to each origin.
void require_collected_address(Position at, const Workload& workload, Draft& draft) {
  const auto covers_address = [&](FieldIndex each) {
    return covers(draft.plan.collected[each].category, "user.device.ip_address");
  };
  if (std::ranges::any_of(workload.collects, covers_address)) return;
  draft.findings.add("agreement.port.proxy", at,
                     "the workload would learn its clients' addresses; add user.device.ip_address to 'collects'");
}

void read_published_port(const Node::Member& member, Workload& workload, Draft& draft) {
  PublishedPort out;
  out.name = member.key;
  out.line = member.at.line;
  const Terms terms(member.value, "a published port", {"port", "to", "use", "from", "limit", "proxy-protocol", "https"},
                    draft.findings);
  out.port = read_port_number(terms, draft);
  if (out.port >= kGatewayPortFirst && out.port <= kGatewayPortLast) {
    draft.findings.add("agreement.port.reserved", member.at,
                       fmt::format("the gateway uses ports {} to {} inside the sandbox; choose another port",
                                   kGatewayPortFirst, kGatewayPortLast));
  }
  const Node* to = terms.required("to", "'subjects', 'staff', or a party");
  // A party of that name must not escape the prohibitions that apply to it.
  const bool to_party = to && ((to->text != "subjects" && to->text != "staff") || draft.parties.find(to->text));
  out.is_staff = to && !to_party && to->text == "staff";
  if (to_party) out.party = resolve_party(*to, draft).value_or(0);
  if (to_party || terms.optional("use")) out.use = read_use(terms, draft);
  if (const Node* node = terms.optional("from")) read_ranges(*node, out, draft);
  out.limit = read_byte_limit(terms, true, draft);
  if (const Node* node = terms.optional("proxy-protocol")) {
    out.proxy_protocol = boolean_of(*node, "agreement.port.proxy", draft.findings);
    if (out.proxy_protocol) require_collected_address(node->at, workload, draft);
  }
  if (const Node::Member* term = member.value.find("https")) {
    out.https = read_https(*term, draft);
    if (out.proxy_protocol) {
      draft.findings.add("agreement.port.proxy", term->at,
                         "an HTTPS port gives the client's address in X-Forwarded-For; remove 'proxy-protocol'");
    } else {
      require_collected_address(term->at, workload, draft);
    }
  }
  if (workload.find_destination(out.name)) {
    draft.findings.add("agreement.port.repeated", member.at, "a destination of this workload has the same name");
  }
  workload.ports.push_back(std::move(out));
}

void read_collects(const Node* node, Workload& workload, Draft& draft) {
  const auto add = [&](const std::string& category) {
    workload.collects.push_back(static_cast<FieldIndex>(draft.plan.collected.size()));
    draft.plan.collected.push_back({static_cast<WorkloadIndex>(draft.plan.workloads.size()), category});
  };
  if (!node) return add("user");
  if (node->kind == Node::Kind::scalar && node->text == "nothing") return;
  if (node->items.size() > kCollectedMax) {
    return draft.findings.add("agreement.term.many", node->at, fmt::format("at most {} categories", kCollectedMax));
  }
  each_text(*node, "categories such as [user.contact.email], or 'nothing'", true, draft.findings,
            [&](const Node& item) {
              if (const std::string* category = category_of(item, draft)) add(*category);
            });
}

/// Why `party` cannot be a workload's; empty if it can.
std::string unfit_for_workload(const Plan& plan, PartyIndex party) {
  if (plan.parties[party].role != Role::recipient) {
    return "it is not a recipient, and all its own certificates would be refused. Add a party for the workload";
  }
  if (plan.is_auditor(party)) return "it is an auditor";
  if (const Workload* other = plan.workload_of(party)) {
    return fmt::format("workload '{}' (line {}) already runs as that party", other->name, other->line);
  }
  for (const Flow& flow : plan.flows) {
    if (flow.to != party || flow.by != Flow::By::request) continue;
    return fmt::format("flow '{}' (line {}) needs tickets, whose purpose is public text that could carry data out",
                       flow.name, flow.line);
  }
  return "";
}

void read_runs_as(const Node& node, Workload& workload, Draft& draft) {
  const auto party = resolve_party(node, draft);
  if (!party) return;
  if (const std::string reason = unfit_for_workload(draft.plan, *party); !reason.empty()) {
    draft.findings.add("agreement.workload.party", node.at,
                       fmt::format("a workload cannot run as '{}': {}", node.text, reason));
  }
  workload.party = *party;
}

void read_log_access(const Node& node, Workload& workload, Draft& draft) {
  const Terms terms(node, "access to logs", {"to", "use", "approved-by", "for-at-most"}, draft.findings);
  read_workload_tickets(terms, node.at, workload.name, "agreement.workload.logs", workload.logs.emplace(), draft);
  workload.logs->use = read_use(terms, draft);
}

void read_code_access(const Node& node, Workload& workload, Draft& draft) {
  const Terms terms(node, "access to code", {"to", "approved-by", "for-at-most"}, draft.findings);
  read_workload_tickets(terms, node.at, workload.name, "agreement.workload.logs", workload.code.emplace(), draft);
  if (workload.is_kubernetes)
    draft.findings.add("agreement.workload.logs", node.at, "images are not compared on Kubernetes; remove 'code'");
}

void read_snapshot_terms(const Node& node, Workload& workload, Draft& draft) {
  const std::size_t findings_before = draft.findings.count();
  workload.declines_snapshots = node.kind != Node::Kind::map && node.text == "none";
  if (workload.declines_snapshots) return;
  const Terms terms(node, "snapshots", {"every", "keep", "keep-last", "test-every"}, draft.findings);
  SnapshotTerms& out = workload.snapshots.emplace();
  out.line = node.at.line;
  const auto read = [&](const Node* term, std::chrono::seconds& value) {
    if (!term || !text_of(*term, "a duration such as 7d", draft.findings)) return;
    const auto parsed = parse_duration(term->text);
    if (!parsed) add_expected("agreement.duration.malformed", *term, "a duration such as 6h or 7d", draft.findings);
    value = parsed.value_or(value);
  };
  if (const Node* const every = terms.optional("every"); every && every->text.ends_with('m')) {
    const auto minutes = parse_minutes(every->text, std::chrono::days(1));
    if (!minutes || *minutes < std::chrono::minutes(5))
      add_expected("agreement.duration.malformed", *every, "at least 5m, or a duration such as 1h or 1d",
                   draft.findings);
    out.every = minutes.value_or(std::chrono::minutes(5));
  } else {
    read(every, out.every);
  }
  if (const Node* const last = terms.optional("keep-last"))
    out.keeps_last = boolean_of(*last, "agreement.term.type", draft.findings);
  read(terms.required("keep", "how long a snapshot may hold people who were erased after it, such as 7d"), out.keep);
  const Node* const test = terms.optional("test-every");
  read(test, out.test_every);
  if (test && workload.is_kubernetes) {
    draft.findings.add("agreement.workload.snapshots", test->at,
                       "snapshots cannot be tested on Kubernetes; remove 'test-every'");
  }
  if (draft.findings.count() != findings_before || out.keep >= 2 * out.every) return;
  draft.findings.add("agreement.workload.snapshots", node.at,
                     "'keep' must be at least twice 'every' (1d by default), so that a snapshot outlasts a failure "
                     "of the next one");
}

void read_workload(const Node::Member& member, Draft& draft) {
  Workload out;
  out.name = member.key;
  out.line = member.at.line;
  if (!is_workload_name(out.name)) {
    draft.findings.add("agreement.name.malformed", member.at, "a workload's name may contain only a-z, 0-9 and '-'");
  }
  if (std::ranges::any_of(draft.plan.flows, [&](const Flow& flow) { return flow.runs(out.name); })) {
    draft.findings.add("agreement.workload.name", member.at, "a sealed module has this name; rename one of the two");
  }
  const Terms terms(member.value, "a workload",
                    {"runs-as", "runs-on", "dns", "collects", "destinations", "ports", "logs", "code", "staff",
                     "snapshots", "release-status"},
                    draft.findings);
  if (const Node* node = terms.required("runs-as", "the party whose flows the workload reads")) {
    read_runs_as(*node, out, draft);
  }
  if (const Node* node = terms.optional("runs-on")) {
    out.is_kubernetes = node->text == "kubernetes";
    if (!out.is_kubernetes && node->text != "runc") {
      add_expected("agreement.workload.runtime", *node, "runc or kubernetes", draft.findings);
    }
  }
  if (const Node* node = terms.optional("dns")) {
    out.answers_all_names = node->text == "answer-all";
    if (!out.answers_all_names && node->text != "agreed-only") {
      add_expected("agreement.workload.dns", *node, "answer-all or agreed-only", draft.findings);
    }
  }
  const Node* const status = terms.optional("release-status");
  if (status && status->text != "operator")
    add_expected("agreement.workload.status", *status, "the word operator", draft.findings);
  out.has_release_status = out.is_kubernetes || status != nullptr;
  if (const Node* node = terms.optional("logs")) read_log_access(*node, out, draft);
  if (const Node* node = terms.optional("code")) read_code_access(*node, out, draft);
  if (const Node* node = terms.optional("staff"); node && !node->is_blank()) read_staff_access(*node, out, draft);
  if (const Node* node = terms.optional("snapshots")) read_snapshot_terms(*node, out, draft);
  read_collects(terms.optional("collects"), out, draft);
  if (const Node* node = terms.optional("destinations")) {
    each_named(*node, "destination", kDestinationsMax, draft.findings,
               [&](const Node::Member& each) { read_destination(each, out, draft); });
  }
  if (const Node* node = terms.optional("ports")) {
    each_named(*node, "port", kPortsMax, draft.findings,
               [&](const Node::Member& each) { read_published_port(each, out, draft); });
  }
  draft.plan.workloads.push_back(std::move(out));
}

}  // namespace

void read_workloads(const Node& root, Draft& draft) {
  const Node::Member* section = root.find("workloads");
  if (!section) return;
  each_named(section->value, "workload", kWorkloadsMax, draft.findings,
             [&](const Node::Member& member) { read_workload(member, draft); });
  for (const Workload& each : draft.plan.workloads) {
    check_staff_access(each, draft);
    const auto is_confined = [&draft](PartyIndex party) { return draft.plan.workload_of(party) != nullptr; };
    for (const std::optional<LogAccess>& access : {each.logs, each.code}) {
      if (!access || std::ranges::none_of(access->readers, is_confined)) continue;
      draft.findings.add("agreement.workload.logs", {access->line, 1},
                         "a workload's party cannot ask for tickets; add a party for the engineers who read the logs");
    }
  }
  if (draft.plan.auditors.empty()) {
    draft.findings.add("agreement.workload.auditors", section->at,
                       "an agreement with workloads must name 'auditors': a workload could encode data in host names "
                       "and byte counts, so these stay out of the public log");
  }
  const Node::Member* changes = root.find("changes");
  if (changes && !changes->value.find("module") && !changes->value.find("workload")) {
    draft.findings.add("agreement.workload.quorum", section->at,
                       "nobody could release a workload; add 'workload: {signed-by: …}' to 'changes'");
  }
}

std::string_view to_string(Destination::Protocol protocol) { return kProtocols[static_cast<std::size_t>(protocol)]; }

std::string Destination::address() const {
  const auto numeric = IpAddress::parse(host);
  return numeric ? numeric->text(port) : host + ":" + std::to_string(port);
}

const Destination* Workload::find_destination(std::string_view wanted) const {
  const auto found = std::ranges::find(destinations, wanted, &Destination::name);
  return found == destinations.end() ? nullptr : &*found;
}

const PublishedPort* Workload::find_port(std::string_view wanted) const {
  const auto found = std::ranges::find(ports, wanted, &PublishedPort::name);
  return found == ports.end() ? nullptr : &*found;
}

bool Workload::has_staff_port() const { return std::ranges::any_of(ports, &PublishedPort::is_staff); }

const Workload* Plan::find_workload(std::string_view name) const {
  const auto found = std::ranges::find(workloads, name, &Workload::name);
  return found == workloads.end() ? nullptr : &*found;
}

const std::optional<Quorum>& Plan::release_quorum(std::string_view name) const {
  return change_workload && find_workload(name) ? change_workload : change_module;
}

const std::vector<PartyIndex>& Plan::release_seen_by(std::string_view name) const {
  return change_workload && find_workload(name) ? workload_seen_by : module_seen_by;
}

const Workload* Plan::workload_of(PartyIndex party) const {
  const auto found = std::ranges::find(workloads, party, &Workload::party);
  return found == workloads.end() ? nullptr : &*found;
}

}  // namespace holdfast::agreement
