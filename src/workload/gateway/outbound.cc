// A connection from the workload to a destination: check the server name, resolve, guard, log, connect, relay.
#include <fmt/format.h>

#include "base/plain.h"
#include "ledger/workloads.h"
#include "workload/filter/client_hello.h"
#include "workload/gateway/gateway.h"
#include "workload/gateway/resolve.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kHelloWithin{30}, kConnectWithin{10};
/// Another machine may return bytes, so a limit that is used up is asked about again after this time.
constexpr std::chrono::seconds kExhaustedFor{1};
constexpr std::chrono::seconds kLocalAddressesLast{1};

/// Cancels what a socket waits for, unless this object is destroyed first.
class Deadline {
 public:
  Deadline(Tcp::socket& socket, std::chrono::seconds time) : timer_(socket.get_executor(), time) {
    timer_.async_wait([&socket, alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
      boost::system::error_code ignored;
      if (!cancelled && !alive.expired()) socket.cancel(ignored);  // NOLINT(bugprone-unused-return-value)
    });
  }

 private:
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  asio::steady_timer timer_;
};

/// A client sends no name for an IP address (RFC 6066, 3), and many mail servers send none after STARTTLS.
bool is_agreed_name(const EndpointRule& rule, const std::string& name) {
  const bool may_omit = rule.protocol == agreement::Destination::Protocol::smtp || IpAddress::parse(rule.host);
  return name == rule.host || (name.empty() && may_omit);
}

}  // namespace

Async<void> Gateway::serve_outbound(ConnectionPtr connection) {
  Bytes first_bytes;
  bool may_pass = true;
  if (connection->endpoint->rule.protocol == agreement::Destination::Protocol::tls) {
    may_pass = co_await check_server_name(*connection, first_bytes);
  }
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

Result<std::vector<IpAddress>> Gateway::resolve_outside(const EndpointRule& rule) {
  const auto fixed = options_.fixed_addresses.find(rule.host);
  std::vector<IpAddress> addresses =
      fixed == options_.fixed_addresses.end() ? resolve_host(rule.host) : std::vector{fixed->second};
  std::string attempt = "unresolved " + rule.name;
  const std::lock_guard lock(local_mutex_);
  if (steady_now() >= local_addresses_expire_) {
    local_addresses_ = interface_addresses();
    if (local_addresses_.empty()) addresses.clear();  // The guard cannot decide without them.
    if (options_.vault) std::ranges::copy(resolve_host(options_.vault->host), std::back_inserter(local_addresses_));
    if (!addresses.empty()) local_addresses_expire_ = steady_now() + kLocalAddressesLast;
  }
  std::erase_if(addresses, [&](const IpAddress& address) {
    const std::string_view refusal = options_.guard.refusal(address, local_addresses_);
    if (!refusal.empty()) attempt = fmt::format("address {} of {} is {}", address.text(), rule.name, refusal);
    return !refusal.empty();
  });
  if (addresses.empty()) return fail(Code::refused, "workload.address", "", attempt);
  return addresses;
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
  if (refuses_for_limit(endpoint)) co_return false;
  const auto resolve = [this, &endpoint] { return resolve_outside(endpoint.rule); };
  const Result<std::vector<IpAddress>> addresses = co_await run_blocking(pool_, resolve);
  if (!addresses) {
    count_blocked(addresses.error().what);
    co_return false;
  }
  if (connection.is_aborted) co_return false;
  const bool is_logged = co_await reserve(endpoint, true);
  if (!is_logged) co_return false;
  for (const IpAddress& address : *addresses) {
    if (connection.is_aborted || !is_open(endpoint)) co_return false;
    connection.outside = Tcp::socket(loop_);
    const Deadline deadline(connection.outside, kConnectWithin);
    const Tcp::endpoint target = to_endpoint(address, endpoint.rule.port);
    const auto [error] = co_await connection.outside.async_connect(target, kTuple);
    if (!error) co_return !connection.is_aborted;
  }
  count_blocked("unreachable " + endpoint.rule.name);
  co_return false;
}

/// One call at a time asks for bytes. Each connection is logged, whether it reserves any or not.
Async<bool> Gateway::reserve(Endpoint& endpoint, bool connects) {
  if (!connects && endpoint.is_reserving) {
    co_await endpoint.reserved.async_wait(kTuple);
    co_return true;
  }
  const bool needs_bytes = !endpoint.is_reserving && endpoint.credit.available(steady_now()) == 0;
  if (refuses_for_limit(endpoint)) co_return false;
  const ReserveCall call{endpoint.rule.name, agreement_, needs_bytes ? endpoint.credit.next_block(steady_now()) : 0,
                         connects};
  if (needs_bytes) endpoint.is_reserving = true;
  const auto ask = [this, &call] { return control_->reserve(call); };
  const Result<Grant> grant = co_await run_blocking(pool_, ask);
  if (needs_bytes) {
    endpoint.is_reserving = false;
    endpoint.reserved.cancel();
  }
  if (grant) {
    if (needs_bytes) endpoint.is_exhausted = false;
    endpoint.credit.add(*grant);
    co_return true;
  }
  const bool is_exhausted = ledger::is_over_byte_limit(grant.error());
  if (is_exhausted) {
    endpoint.is_exhausted = true;
    endpoint.retry_at = steady_now() + kExhaustedFor;
  }
  count_blocked((is_exhausted ? "limit " : "closed ") + endpoint.rule.name);
  co_return false;
}

}  // namespace holdfast::workload
