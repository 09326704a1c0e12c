#include "workload/gateway/gateway.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>

#include <set>

#include "ledger/modules/workloads.h"
#include "workload/gateway/https_port.h"
#include "workload/gateway/vault_proxy.h"

namespace holdfast::workload {
namespace {

constexpr std::string_view kNoContainer = "no container serves it; the next release must name one under 'ports'";

constexpr std::size_t kRelayBufferBytes = 256U << 10, kTrialAttemptsMax = 60'000;
/// Connections leave this many descriptors to the calls to the server and to the containers.
constexpr int kDescriptorsKept = 256;
/// SO_ORIGINAL_DST and IP6T_SO_ORIGINAL_DST. Their kernel headers conflict with the C library's.
constexpr int kOriginalDestination = 80;
constexpr std::uint16_t kVaultPort = 443;

/// Where the workload wanted to connect before the sandbox redirected it.
std::optional<ListenAddress> original_destination(Tcp::socket& socket) {
  boost::system::error_code failed;
  Tcp::endpoint target = socket.local_endpoint(failed);
  auto size = static_cast<socklen_t>(target.size());
  const int level = target.address().is_v4() ? SOL_IP : SOL_IPV6;
  if (failed || getsockopt(socket.native_handle(), level, kOriginalDestination, target.data(), &size) != 0) {
    return std::nullopt;
  }
  return ListenAddress{IpAddress::from(*target.data()).value_or(IpAddress{}), target.port()};
}

template <class Socket>
Result<Socket> bind_inside(const asio::any_io_executor& loop, const SandboxNetwork& network,
                           const typename Socket::endpoint_type& address) {
  Descriptor opened = network.open_socket(address.protocol().family(), address.protocol().type());
  // An attached namespace may still have the last gateway's connections.
  const int enabled = 1;
  if (address.protocol().type() == SOCK_STREAM)
    setsockopt(opened.get(), SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
  if (address.address().is_v6()) setsockopt(opened.get(), IPPROTO_IPV6, IPV6_V6ONLY, &enabled, sizeof enabled);
  if (!opened || bind(opened.get(), address.data(), static_cast<socklen_t>(address.size())) != 0 ||
      (address.protocol().type() == SOCK_STREAM && ::listen(opened.get(), SOMAXCONN) != 0)) {
    return system_failure("listen inside the sandbox");
  }
  return Socket(loop, address.protocol(), opened.release());
}

constexpr std::uint16_t kOwnSitePort = 443;

/// Apps call their own public address, as WordPress does for scheduled tasks. A port that is open to everybody serves
/// them like any client, and nothing leaves the sandbox. Null if no such port has this host.
std::shared_ptr<Endpoint> find_own_site(const auto& endpoints, const std::string& host) {
  for (const auto& [name, endpoint] : endpoints) {
    const auto nginx = endpoint->https && endpoint->rule.from.empty() ? endpoint->https->serving() : nullptr;
    if (nginx && std::ranges::count(nginx->site().browser.hosts, host) > 0) return endpoint;
  }
  return nullptr;
}

}  // namespace

Gateway::Gateway(asio::io_context& loop, BlockingPools& pools, const SandboxNetwork& network, Control* control,
                 GatewayOptions options)
    : loop_(loop.get_executor()),
      pools_(pools),
      network_(network),
      control_(control),
      options_(std::move(options)),
      lease_timer_(loop),
      resumed_(loop, Moment::max()),
      buffer_(kRelayBufferBytes, '\0') {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  descriptors_max_ = static_cast<int>(std::min<rlim_t>(files.rlim_cur, 1U << 20)) - kDescriptorsKept;
}

Gateway::~Gateway() = default;

Result<void> Gateway::listen(PortTargets targets, HttpRoutes routes, FindContainer find_container) {
  find_container_ = std::move(find_container);
  routes_ = std::move(routes);
  targets_ = std::move(targets);
  if (options_.vault) {
    HF_TRY(server_, ServerLink::create(*options_.vault, loop_, pools_.server));
    HF_TRY(vault_, VaultProxy::create(*options_.vault, *server_));
  }
  assign_addresses();
  HF_CHECK(open_forwards());
  return listen_in(network_);
}

Result<void> Gateway::listen_in(const SandboxNetwork& network) {
  std::vector<asio::ip::address> addresses{asio::ip::make_address(network.is_attached() ? "0.0.0.0" : "127.0.0.1")};
  if (network.has_ipv6()) addresses.push_back(asio::ip::make_address(network.is_attached() ? "::" : "::1"));
  for (const asio::ip::address& address : addresses) {
    HF_TRY(auto catch_all, bind_inside<Tcp::acceptor>(loop_, network, {address, kCatchAllPort}));
    start_task(loop_, accept_inside(std::move(catch_all)));
    for (const std::uint16_t port : {kResolverPort, kUdpSinkPort}) {
      HF_TRY(auto socket, bind_inside<Udp::socket>(loop_, network, {address, port}));
      start_task(loop_, serve_udp(std::move(socket), port == kResolverPort));
    }
  }
  return {};
}

void Gateway::set_closed(Endpoint& endpoint, const std::string& reason) const {
  if (endpoint.closed == reason) return;
  options_.notify(fmt::format("{} '{}' is {}", endpoint.is_destination() ? "destination" : "port", endpoint.rule.name,
                              reason.empty() ? "open again" : "closed: " + reason));
  if (reason.empty()) return endpoint.closed.clear();
  endpoint.close(reason);
}

Result<void> Gateway::apply(const Policy& policy, Moment lease_end) {
  if (is_shut_down_) return {};
  // A policy that arrives too late can still close something, but does not extend a pause.
  if (steady_now() < lease_end) {
    if (lease_end_ == Moment{} && agreement_ != 0) options_.notify("the gateway has a current policy again");
    lease_end_ = lease_end;
    lease_timer_.expires_at(lease_end);
    lease_timer_.async_wait([this](const boost::system::error_code& cancelled) {
      if (!cancelled && steady_now() >= lease_end_) pause_without_contact();
    });
  }
  agreement_ = policy.agreement;
  resumed_.cancel();
  std::erase_if(endpoints_, [&](const auto& each) {
    Endpoint& endpoint = *each.second;
    if (std::ranges::count(policy.endpoints, endpoint.rule, &Policy::Entry::rule) > 0) return false;
    set_closed(endpoint, "the agreement has changed or removed it");
    endpoint.unpublish();
    return true;
  });
  Result<void> out;
  for (const Policy::Entry& entry : policy.endpoints) {
    const EndpointRule& rule = entry.rule;
    std::shared_ptr<Endpoint>& endpoint = endpoints_[rule.name];
    if (!endpoint) endpoint = std::make_shared<Endpoint>(loop_, rule);
    apply_staff(*endpoint, entry);
    std::string failure = rule.is_https ? apply_https(endpoint, entry.browser) : "";
    if (!endpoint->is_destination() && !network_.is_attached() && targets_(rule.name).empty()) failure = kNoContainer;
    const std::string& reason = entry.closed.empty() ? failure : entry.closed;
    if (!reason.empty() || steady_now() < lease_end) set_closed(*endpoint, reason);
    if (endpoint->is_destination() || endpoint->listener.is_open()) continue;
    if (Result<void> published = publish(endpoint); !published) out = std::move(published);
  }
  answers_all_names_ = policy.answers_all_names;
  assign_addresses();
  return out;
}

bool Gateway::has_served() const {
  return std::ranges::any_of(endpoints_, [](const auto& each) { return each.second->totals.sent > 0; });
}

std::string Gateway::describe_closed_port() const {
  for (const auto& [name, endpoint] : endpoints_) {
    if (endpoint->is_destination()) continue;
    if (!endpoint->closed.empty()) return fmt::format("port '{}' is closed: {}", name, endpoint->closed);
  }
  return {};
}

std::map<std::string, std::string> Gateway::closed_ports(std::string_view of_policy) const {
  std::map<std::string, std::string> out;
  for (const auto& [name, port] : endpoints_) {
    if (port->is_destination() || (is_open(*port) && port->listener.is_open())) continue;
    const bool has_no_nginx = port->rule.is_https && (!port->https || port->closed == port->https->failure());
    out[name] = steady_now() >= lease_end_     ? "no-contact"
                : port->closed.empty()         ? "address"
                : port->closed == kNoContainer ? "no-container"
                : has_no_nginx                 ? "https"
                                               : of_policy;
  }
  return out;
}

void Gateway::close_all(const std::string& reason) {
  lease_end_ = {};
  resumed_.cancel();
  for (const auto& [name, endpoint] : endpoints_) {
    if (endpoint->closed.empty()) set_closed(*endpoint, reason);
  }
}

void Gateway::pause_without_contact() {
  if (std::exchange(lease_end_, {}) == Moment{} || is_shut_down_) return;
  options_.notify(
      "no contact with the server; connections are paused for up to 30 s, containers keep running, retrying");
  // Their tickets may have ended.
  for (const auto& [name, endpoint] : endpoints_) {
    if (endpoint->staff) endpoint->abort_connections();
  }
  lease_timer_.expires_after(kPauseMax);
  lease_timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled && lease_end_ == Moment{}) close_all("no contact with the server");
  });
}

Async<bool> Gateway::await_open(Connection& connection) {
  while (!connection.is_aborted && connection.endpoint->closed.empty()) {
    if (is_open(*connection.endpoint)) co_return true;
    co_await resumed_.async_wait(kTuple);
  }
  co_return false;
}

void Gateway::shut_down() {
  is_shut_down_ = true;
  resumed_.cancel();
  for (const auto& [name, endpoint] : endpoints_) {
    endpoint->close("the workload is stopping");
    endpoint->unpublish();
  }
}

void Gateway::drop_credit(bool to_return) {
  for (const auto& [name, endpoint] : endpoints_) {
    const std::uint64_t left = endpoint->credit.available(steady_now());
    endpoint->credit.spend(left);
    if (to_return && left > 0) unreported_.traffic[name].returned += left;
  }
}

void Gateway::keep_blocked(const std::string& attempt, std::uint64_t count) {
  std::map<std::string, std::uint64_t>& blocked = unreported_.blocked;
  const std::string text = attempt.substr(0, ledger::kAttemptBytesMax);
  const std::size_t distinct_max = options_.resolves_all_names ? kTrialAttemptsMax : ledger::kAttemptsPerEntryMax - 1;
  blocked[blocked.size() < distinct_max || blocked.contains(text) ? text : "other attempts"] += count;
}

/// The kernel hands out the lowest free descriptor, so its number says whether the table is nearly full. Clients of
/// published ports cannot take the last quarter from the workload's own connections.
bool Gateway::has_room(bool is_inbound) const {
  const Descriptor probe(fcntl(network_.descriptor(), F_DUPFD_CLOEXEC, 0));
  return probe && probe.get() < (is_inbound ? descriptors_max_ / 4 * 3 : descriptors_max_);
}

Result<void> Gateway::publish(const std::shared_ptr<Endpoint>& endpoint) {
  const EndpointRule& rule = endpoint->rule;
  const auto configured = options_.listen.find(rule.name);
  const ListenAddress where = configured != options_.listen.end()
                                  ? configured->second
                                  : ListenAddress{IpAddress::from_v4(INADDR_LOOPBACK), rule.port};
  try {
    endpoint->listener = Tcp::acceptor(loop_, to_endpoint(where.address, where.port));
  } catch (const boost::system::system_error& error) {
    return fail(
        Code::unavailable, "workload.publish", where.address.text(where.port),
        fmt::format("port '{}' cannot be published here ({}); choose another address with --publish {}=ADDRESS:PORT",
                    rule.name, error.code().message(), rule.name));
  }
  network_.reserve_port(rule.port);
  options_.notify(fmt::format("port '{}' is published at {}", rule.name,
                              where.address.text(endpoint->listener.local_endpoint().port())));
  start_task(loop_, accept_outside(endpoint));
  return {};
}

Async<void> Gateway::accept_inside(Tcp::acceptor listener) {
  while (true) {
    auto [error, socket] = co_await listener.async_accept(kTuple);
    if (error) {
      co_await pause_for(std::chrono::milliseconds(100));
    } else {
      dispatch(std::move(socket));
    }
  }
}

void Gateway::dispatch(Tcp::socket socket) {
  reset_on_close(socket);
  const auto target = original_destination(socket);
  if (!target) return count_blocked("tcp to an unknown address");
  const auto named = hosts_.name_of(target->address);
  const std::string host = named.value_or(target->address.text());
  if (!has_room(false)) return count_blocked("too many connections");
  if (vault_ && host == kVaultHost && target->port == kVaultPort) {
    if (!vault_->has_room()) return count_blocked("too many connections");
    return start_task(loop_, vault_->serve(std::move(socket)));
  }
  for (const auto& [name, endpoint] : endpoints_) {
    if (endpoint->rule.host != host || endpoint->rule.port != target->port) continue;
    if (!endpoint->closed.empty()) return count_blocked("closed " + name);
    auto connection = std::make_shared<Connection>(loop_, endpoint);
    connection->inside = std::move(socket);
    return start_task(loop_, serve_outbound(std::move(connection)));
  }
  if (const auto site = find_own_site(endpoints_, host);
      site && target->port == kOwnSitePort && !network_.is_attached()) {
    if (!site->closed.empty()) return count_blocked("closed " + site->rule.name);
    auto connection = std::make_shared<Connection>(loop_, site);
    connection->outside = std::move(socket);
    connection->client = IpAddress::parse(kOutsideClient).value_or(IpAddress{});
    return start_task(loop_, serve_inbound(std::move(connection)));
  }
  std::string attempt =
      "tcp " + (!named ? target->address.text(target->port) : fmt::format("{}:{}", host, target->port));
  boost::system::error_code unknown;
  if (network_.is_attached()) attempt += " from " + socket.remote_endpoint(unknown).address().to_string();
  count_blocked(attempt);
}

Async<void> Gateway::serve_udp(Udp::socket socket, bool is_resolver) {
  Bytes packet(2048, '\0');
  while (true) {
    Udp::endpoint sender;
    const auto [error, size] = co_await socket.async_receive_from(asio::buffer(packet), sender, kTuple);
    if (error) continue;
    const auto query = is_resolver ? parse_dns_query({packet.data(), size}) : std::nullopt;
    if (!query) {
      count_blocked("udp");
      continue;
    }
    const Bytes response = answer(*query);
    sendto(socket.native_handle(), response.data(), response.size(), MSG_DONTWAIT, sender.data(),
           static_cast<socklen_t>(sender.size()));
  }
}

Bytes Gateway::answer(const DnsQuery& query) {
  const std::string& name = query.name;
  if (name == "localhost") return dns_response(query, IpAddress::from_v4(INADDR_LOOPBACK));
  if (const auto container = find_container_(name)) return dns_response(query, container);
  // Servers such as MariaDB look up their clients, which is no attempt to leave.
  if (!network_.is_attached() && is_reverse_name_inside(name)) return dns_response(query, std::nullopt);
  const bool answers_all = answers_all_names_ || options_.resolves_all_names;
  const DnsRecords records = answers_all ? DnsRecords::address_and_mail : DnsRecords::address;
  if (hosts_.is_agreed(name) || (!network_.is_attached() && find_own_site(endpoints_, name)))
    return dns_response(query, hosts_.address_for(name), records);
  if (answers_all_names_) {
    ++other_lookups_;
  } else {
    count_blocked("dns " + name);
  }
  if (!answers_all || (network_.is_attached() && hosts_.is_cluster_search(name)))
    return dns_response(query, std::nullopt);
  return dns_response(query, hosts_.address_for(name), records);
}

void Gateway::assign_addresses() {
  std::set<std::string> hosts;
  if (vault_) hosts.insert(kVaultHost);
  for (const auto& each : endpoints_) hosts.insert(each.second->rule.host);
  hosts.erase("");
  hosts_.set_agreed(hosts);
}

}  // namespace holdfast::workload
