// The gateway's metrics. A label is a fixed word or a name from the agreement.
#include <algorithm>
#include <array>

#include "workload/gateway/gateway.h"
#include "workload/gateway/https_port.h"

namespace holdfast::workload {
namespace {

/// An attempt begins with one of these. The workload can choose the rest of its text.
constexpr auto kBlockedReasons =
    std::to_array<std::string_view>({"dns", "tcp", "udp", "server-name", "not-tls", "redirect", "limit", "closed",
                                     "range", "address", "unresolved", "unreachable", "too many connections", "other"});

void add_https_metrics(Exposition& out, const std::map<std::string, std::shared_ptr<Endpoint>>& endpoints) {
  const auto by_port = [&](std::string_view suffix, std::string_view help,
                           const std::function<std::uint64_t(const HttpsPort&)>& value) {
    out.family(suffix, help);
    for (const auto& [name, endpoint] : endpoints) {
      if (endpoint->rule.is_https)
        out.sample(endpoint->https ? value(*endpoint->https) : 0, metric_label("name", name));
    }
  };
  by_port("nginx_up", "1 while nginx serves the port.",
          [](const HttpsPort& each) { return each.serving() != nullptr; });
  by_port("nginx_restarts_total", "Starts of nginx after a failure.", &HttpsPort::restarts);
  by_port("https_responses_total", "Responses of the port.",
          [](const HttpsPort& each) { return each.health().responses(); });
  by_port("https_server_errors_total", "Responses with a status of 500 or more.",
          [](const HttpsPort& each) { return each.health().errors(); });
  by_port("https_change_refused", "1 while a certificate or configuration cannot be used.",
          &HttpsPort::has_refused_change);
  by_port("https_certificate_expiry_timestamp_seconds", "When the first certificate in use expires, or 0.",
          [](const HttpsPort& each) { return each.certificate_expiry() / 1000; });
}

}  // namespace

void Gateway::count_blocked(const std::string& attempt) {
  keep_blocked(attempt, 1);
  if (options_.dev.on_blocked) options_.dev.on_blocked(attempt);
  const auto* const found =
      std::ranges::find_if(kBlockedReasons, [&](std::string_view each) { return attempt.starts_with(each); });
  const std::string_view reason = found == kBlockedReasons.end() ? kBlockedReasons.back() : *found;
  ++blocked_by_reason_[reason];
  if (reason != "limit") return;
  const auto endpoint = endpoints_.find(attempt.substr(reason.size() + 1));
  if (endpoint != endpoints_.end()) ++endpoint->second->limit_refusals;
}

void Gateway::add_metrics(Exposition& out) const {
  out.single("server_contact", "1 while the gateway has a current policy.", steady_now() < lease_end_ ? 1 : 0);
  const auto by_endpoint = [&](std::string_view suffix, std::string_view help,
                               const std::function<std::uint64_t(const Endpoint&)>& value) {
    out.family(suffix, help);
    for (const auto& [name, endpoint] : endpoints_) {
      out.sample(value(*endpoint), metric_label("kind", endpoint->is_destination() ? "destination" : "port") + "," +
                                       metric_label("name", name));
    }
  };
  by_endpoint("endpoint_open", "1 while bytes may pass.", [this](const Endpoint& each) {
    return is_open(each) && (each.is_destination() || each.listener.is_open());
  });
  by_endpoint("open_connections", "Connections that are open or waiting.",
              [](const Endpoint& each) { return each.connections.size(); });
  by_endpoint("connections_total", "Connections that were relayed.",
              [](const Endpoint& each) { return each.totals.connections; });
  by_endpoint("failed_connections_total", "Allowed connections whose other side could not be reached.",
              &Endpoint::failed_connections);
  by_endpoint("sent_bytes_total", "Bytes that left the workload.",
              [](const Endpoint& each) { return each.totals.sent; });
  by_endpoint("received_bytes_total", "Bytes that reached the workload.",
              [](const Endpoint& each) { return each.totals.received; });
  by_endpoint("limit_bytes", "The agreed limit; of a port, for one address.",
              [](const Endpoint& each) { return each.rule.limit_bytes; });
  by_endpoint("limit_refusals_total", "Connections that the limit refused or cut.", &Endpoint::limit_refusals);
  add_https_metrics(out, endpoints_);
  out.single("degraded_ports", "HTTPS ports whose app answers mostly with errors.", failing_ports().size());
  out.single("other_lookups_total", "Lookups of names that are not agreed, under dns: answer-all.", other_lookups_);
  out.family("blocked_total", "Blocked attempts.");
  for (const std::string_view reason : kBlockedReasons) {
    const auto found = blocked_by_reason_.find(reason);
    out.sample(found == blocked_by_reason_.end() ? 0 : found->second, metric_label("reason", reason));
  }
}

}  // namespace holdfast::workload
