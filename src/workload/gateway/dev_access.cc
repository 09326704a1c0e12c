// What a gateway does only under `holdfast dev`: it forwards database ports, and checks that the app listens.
#include <fmt/format.h>

#include "workload/gateway/gateway.h"
#include "workload/gateway/https_port.h"

namespace holdfast::workload {
namespace {

/// No port of an agreement has a space in its name.
constexpr std::string_view kForwardPrefix = "of ";

}  // namespace

Result<void> Gateway::open_forwards() {
  if (options_.dev.forwards.empty()) return {};
  targets_ = [this, agreed = targets_](const std::string& port) {
    if (!port.starts_with(kForwardPrefix)) return agreed(port);
    const std::optional<IpAddress> found = find_container_(port.substr(kForwardPrefix.size()));
    return found ? std::vector{*found} : std::vector<IpAddress>();
  };
  for (const DevAccess::Forward& each : options_.dev.forwards) {
    const EndpointRule rule{.name = std::string(kForwardPrefix) + each.host, .port = each.port};
    const auto& endpoint = forwards_.emplace_back(std::make_shared<Endpoint>(loop_, rule));
    try {
      endpoint->listener = Tcp::acceptor(loop_, {asio::ip::address_v4::loopback(), each.local_port});
    } catch (const boost::system::system_error& error) {
      errno = error.code().value();
      return system_failure(fmt::format("listen at 127.0.0.1:{}", each.local_port));
    }
    start_task(loop_, accept_forwarded(endpoint));
  }
  return {};
}

/// These clients do not seem to come from loopback, so the database asks the machine's users for their password.
Async<void> Gateway::accept_forwarded(std::shared_ptr<Endpoint> endpoint) {
  while (!is_shut_down_) {
    auto [error, socket] = co_await endpoint->listener.async_accept(kTuple);
    if (error || !has_room(true)) {
      co_await pause_for(std::chrono::milliseconds(100));
      continue;
    }
    auto connection = std::make_shared<Connection>(loop_, endpoint);
    connection->outside = std::move(socket);
    start_task(loop_, serve_fallback(std::move(connection)));
  }
}

Async<std::string> Gateway::find_awaited_port() {
  std::vector<std::shared_ptr<Endpoint>> ports = forwards_;
  for (const auto& each : endpoints_) {
    if (!each.second->is_destination()) ports.push_back(each.second);
  }
  for (const std::shared_ptr<Endpoint>& port : ports) {
    const EndpointRule& rule = port->rule;
    if (!port->closed.empty()) co_return fmt::format("port '{}' is closed: {}", rule.name, port->closed);
    if (!port->listener.is_open() || (port->https && !port->https->is_current()))
      co_return fmt::format("port '{}' is not open yet", rule.name);
    Connection probe(loop_, port);
    const bool is_listening = co_await connect_inside(probe);
    if (!is_listening) co_return fmt::format("nothing listens on port {} ({})", rule.port, rule.name);
  }
  co_return std::string();
}

}  // namespace holdfast::workload
