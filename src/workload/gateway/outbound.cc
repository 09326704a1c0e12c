// A connection from the workload to a destination: check the server name, resolve, guard, log, connect, relay.
#include <fmt/format.h>

#include "base/plain.h"
#include "ledger/modules/workloads.h"
#include "workload/filter/client_hello.h"
#include "workload/gateway/gateway.h"
#include "workload/gateway/resolve.h"
#include "workload/gateway/server_link.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kHelloWithin{30}, kConnectWithin{10};
/// Another machine may return bytes, so a limit that is used up is asked about again after this time.
constexpr std::chrono::seconds kExhaustedFor{1};
constexpr std::chrono::seconds kLocalAddressesLast{1};

/// A client sends no name for an IP address (RFC 6066, 3), and many mail servers send none after STARTTLS.
bool is_agreed_name(const EndpointRule& rule, const std::string& name) {
  const bool may_omit = rule.protocol == agreement::Destination::Protocol::smtp || IpAddress::parse(rule.host);
  return name == rule.host || (name.empty() && may_omit);
}

/// True during a failover, and while the gateway has not caught up with a new release or agreement.
bool next_policy_decides(const Error& error) {
  return error.code == Code::unavailable || error.slug == "workload.release" ||
         error.slug.starts_with("workload.instance.") || error.slug == "agreement.version.stale";
}

}  // namespace

Async<void> Gateway::serve_outbound(ConnectionPtr connection) {
  Bytes first_bytes;
  bool may_pass = true;
  if (connection->endpoint->rule.protocol == agreement::Destination::Protocol::tls) {
    may_pass = co_await check_server_name(*connection, first_bytes);
  }
  if (may_pass) may_pass = co_await await_open(*connection);
  if (may_pass) may_pass = co_await connect_outside(*connection);
  if (may_pass) {
    relay(connection, std::move(first_bytes));
  } else {
    connection->abort();
  }
}

Async<bool> Gateway::check_server_name(Connection& connection, Bytes& first_bytes) {
  const EndpointRule& rule = connection.endpoint->rule;
  const Deadline deadline(connection.inside, kHelloWithin);
  ClientHello hello = parse_client_hello(first_bytes);
  while (hello.state == ClientHello::State::incomplete) {
    const std::size_t had = first_bytes.size();
    first_bytes.resize(had + 2048);
    const auto [error, size] = co_await connection.inside.async_read_some(asio::buffer(first_bytes) + had, kTuple);
    if (error) co_return false;
    first_bytes.resize(had + size);
    hello = parse_client_hello(first_bytes);
  }
  if (hello.state == ClientHello::State::malformed) {
    count_blocked("not-tls " + rule.name);
    co_return false;
  }
  if (is_agreed_name(rule, hello.server_name)) co_return true;
  count_blocked(fmt::format("server-name {} at {}",
                            hello.server_name.empty() ? "(none)" : to_plain(hello.server_name.substr(0, 64)),
                            rule.name));
  co_return false;
}

Async<std::vector<IpAddress>> Gateway::resolve_outside(const EndpointRule& rule) {
  std::vector<IpAddress> addresses;
  if (const auto fixed = options_.fixed_addresses.find(rule.host); fixed != options_.fixed_addresses.end()) {
    addresses.push_back(fixed->second);
  } else {
    addresses = co_await resolve_on(pools_.resolver, rule.host);
  }
  if (steady_now() >= local_addresses_expire_) {
    local_addresses_ = interface_addresses();
    if (local_addresses_.empty()) addresses.clear();  // The guard cannot decide without them.
    std::ranges::copy(server_->addresses(), std::back_inserter(local_addresses_));
    if (!addresses.empty()) local_addresses_expire_ = steady_now() + kLocalAddressesLast;
  }
  std::string attempt = "unresolved " + rule.name;
  std::erase_if(addresses, [&](const IpAddress& address) {
    const std::string_view refusal = options_.guard.refusal(address, local_addresses_);
    if (!refusal.empty()) attempt = fmt::format("address {} of {} is {}", address.text(), rule.name, refusal);
    return !refusal.empty();
  });
  if (addresses.empty()) count_blocked(attempt);
  co_return addresses;
}

bool Gateway::refuses_for_limit(const Endpoint& endpoint) {
  // While a call asks again, its result is not known, so the limit still counts as used up.
  const bool is_used_up = endpoint.is_exhausted && (endpoint.is_reserving || steady_now() < endpoint.retry_at);
  if (!is_used_up || endpoint.credit.available(steady_now()) > 0) return false;
  count_blocked("limit " + endpoint.rule.name);
  return true;
}

Async<bool> Gateway::connect_outside(Connection& connection) {
  Endpoint& endpoint = *connection.endpoint;
  if (connection.is_aborted || refuses_for_limit(endpoint)) co_return false;
  const std::vector<IpAddress> addresses = co_await resolve_outside(endpoint.rule);
  if (addresses.empty()) ++endpoint.failed_connections;
  if (addresses.empty() || connection.is_aborted) co_return false;
  const bool is_logged = co_await reserve(connection, true);
  if (!is_logged) co_return false;
  for (const IpAddress& address : addresses) {
    const bool may_pass = co_await await_open(connection);
    if (!may_pass) co_return false;
    connection.outside = Tcp::socket(loop_);
    const Deadline deadline(connection.outside, kConnectWithin);
    const Tcp::endpoint target = to_endpoint(address, endpoint.rule.port);
    const auto [error] = co_await connection.outside.async_connect(target, kTuple);
    if (error) continue;
    ++endpoint.totals.connections;
    co_return !connection.is_aborted;
  }
  ++endpoint.failed_connections;
  count_blocked("unreachable " + endpoint.rule.name);
  co_return false;
}

/// A call whose response was lost may have been logged, so a retry can count a connection or a block twice.
Async<Result<Grant>> Gateway::request_grant(Connection& connection, ReserveCall call) {
  const Moment give_up = steady_now() + kPauseMax;
  while (true) {
    call.agreement = agreement_;
    Result<Grant> grant = co_await control_->reserve(*server_, call);
    if (grant || !next_policy_decides(grant.error()) || steady_now() >= give_up) co_return grant;
    co_await pause_for(std::chrono::milliseconds(100));
    const bool may_pass = co_await await_open(connection);
    if (!may_pass) co_return grant;
  }
}

/// One call at a time asks for bytes. Each connection is logged, whether it reserves any or not.
Async<bool> Gateway::reserve(Connection& connection, bool connects) {
  Endpoint& endpoint = *connection.endpoint;
  if (!connects && endpoint.is_reserving) {
    co_await endpoint.reserved.async_wait(kTuple);
    co_return true;
  }
  if (refuses_for_limit(endpoint)) co_return false;
  ReserveCall call{{endpoint.rule.name, agreement_, 0}, connects};
  if (!endpoint.is_reserving && endpoint.credit.available(steady_now()) == 0) {
    endpoint.is_reserving = true;
    call.bytes = endpoint.credit.next_block(steady_now());
  }
  const Result<Grant> grant = co_await request_grant(connection, call);
  const bool is_exhausted = !grant && ledger::is_over_byte_limit(grant.error());
  if (call.bytes > 0) {
    endpoint.is_reserving = false;
    endpoint.is_exhausted = is_exhausted;
    endpoint.retry_at = steady_now() + kExhaustedFor;
    endpoint.reserved.cancel();
  }
  if (grant) {
    endpoint.credit.add(*grant);
  } else {
    count_blocked((is_exhausted ? "limit " : "closed ") + endpoint.rule.name);
  }
  co_return grant.has_value();
}

}  // namespace holdfast::workload
