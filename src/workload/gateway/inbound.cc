// A connection from outside to a published port. Client addresses stay in memory: they are in no attempt or total.
#include <fmt/format.h>

#include <boost/asio/write.hpp>

#include "workload/gateway/gateway.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kClientWaitMax{30}, kConnectInsideWithin{10};
constexpr std::chrono::milliseconds kClientRetryEvery{50};

/// Version 1 of HAProxy's PROXY protocol (proxy-protocol.txt, 2.1).
std::string proxy_header(const Connection& connection) {
  boost::system::error_code ignored;
  const Tcp::endpoint local = connection.outside.local_endpoint(ignored);
  return fmt::format("PROXY TCP{} {} {} {} {}\r\n", connection.client.is_v4() ? 4 : 6, connection.client.text(),
                     IpAddress::from(*local.data()).value_or(IpAddress{}).text(),
                     connection.outside.remote_endpoint(ignored).port(), local.port());
}

/// Servers trust clients on loopback, and often those on their own network.
bool bind_as_outside_client(int socket, const IpAddress& target) {
  const Tcp::endpoint source(asio::ip::make_address(target.is_v4() ? kOutsideClient : kOutsideClientV6), 0);
  const int enabled = 1;
  // With the second option, connect() chooses the port, and can share it between targets.
  for (const int option : {IP_FREEBIND, IP_BIND_ADDRESS_NO_PORT})
    setsockopt(socket, SOL_IP, option, &enabled, sizeof enabled);
  return bind(socket, source.data(), static_cast<socklen_t>(source.size())) == 0;
}

}  // namespace

Async<void> Gateway::accept_outside(std::shared_ptr<Endpoint> endpoint) {
  while (endpoint->listener.is_open()) {
    Tcp::endpoint peer;
    auto [error, socket] = co_await endpoint->listener.async_accept(peer, kTuple);
    if (error) {
      co_await pause_for(std::chrono::milliseconds(100));
      continue;
    }
    reset_on_close(socket);
    const IpAddress client = IpAddress::from(*peer.data()).value_or(IpAddress{});
    const auto has_client = [&client](const AddressRange& range) { return range.contains(client); };
    const std::string& name = endpoint->rule.name;
    if (!endpoint->closed.empty()) {
      count_blocked("closed " + name);
    } else if (!endpoint->rule.from.empty() && std::ranges::none_of(endpoint->ranges, has_client)) {
      count_blocked("range " + name);
    } else if (endpoint->quota.available(client, SystemClock().now()) == 0) {
      count_blocked("limit " + name);
    } else if (!has_room(true)) {
      count_blocked("too many connections");
    } else {
      auto connection = std::make_shared<Connection>(loop_, endpoint);
      connection->outside = std::move(socket);
      connection->client = client;
      start_task(loop_, serve_inbound(std::move(connection)));
    }
  }
}

Async<void> Gateway::serve_inbound(ConnectionPtr connection) {
  const InsidePeer peer = connection->endpoint->rule.is_https ? InsidePeer::nginx : InsidePeer::app;
  const bool is_connected = co_await await_inside(*connection, peer);
  if (!is_connected) co_return connection->abort();
  ++unreported_.traffic[connection->endpoint->rule.name].connections;
  ++connection->endpoint->totals.connections;
  relay(connection, {});
}

Async<bool> Gateway::await_inside(Connection& connection, InsidePeer peer) {
  while (peer == InsidePeer::app && is_draining() && !connection.is_aborted) co_await pause_for(kClientRetryEvery);
  const Moment give_up = steady_now() + kClientWaitMax;
  while (true) {
    const bool may_pass = co_await await_open(connection);
    if (!may_pass) co_return false;
    Async<bool> attempt = peer == InsidePeer::nginx ? connect_nginx(connection) : connect_inside(connection);
    const bool is_connected = co_await std::move(attempt);
    if (is_connected) co_return true;
    if (steady_now() >= (peer == InsidePeer::nginx ? give_up : std::min(give_up, hold_end_))) {
      ++connection.endpoint->failed_connections;
      co_return false;
    }
    co_await pause_for(kClientRetryEvery);
  }
}

Async<bool> Gateway::send_proxy_header(Connection& connection) {
  const std::string header = proxy_header(connection);
  const auto [failed, sent] = co_await asio::async_write(connection.inside, asio::buffer(header), kTuple);
  co_return !failed && !connection.is_aborted;
}

Async<bool> Gateway::connect_inside(Connection& connection) {
  const EndpointRule& rule = connection.endpoint->rule;
  const std::vector<IpAddress> addresses = targets_(rule.name);
  // An app trusts the forwarded client address only from its proxy's address.
  const bool keeps_source = rule.is_https || rule.proxy_protocol || network_.is_attached();
  for (const IpAddress& address : addresses) {
    const Tcp::endpoint target = to_endpoint(address, rule.port);
    // The socket belongs to the sandbox's namespace, so these addresses are the sandbox's and not the host's.
    Descriptor inside = network_.open_socket(target.protocol().family(), SOCK_STREAM);
    if (!inside || connection.is_aborted) break;
    if (!keeps_source && !bind_as_outside_client(inside.get(), address)) continue;
    connection.inside = Tcp::socket(loop_, target.protocol(), inside.release());
    const Deadline deadline(connection.inside, kConnectInsideWithin);
    const auto [error] = co_await connection.inside.async_connect(target, kTuple);
    if (error) continue;
    if (!rule.proxy_protocol) co_return !connection.is_aborted;
    co_return co_await send_proxy_header(connection);
  }
  co_return false;
}

}  // namespace holdfast::workload
