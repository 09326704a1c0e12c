#pragma once

#include <boost/asio/ip/udp.hpp>
#include <map>
#include <memory>
#include <string>

#include "base/exposition.h"
#include "workload/filter/dns.h"
#include "workload/filter/host_addresses.h"
#include "workload/gateway/endpoint.h"
#include "workload/gateway/options.h"
#include "workload/host/http_route.h"
#include "workload/sandbox/mounts.h"
#include "workload/sandbox/network.h"

namespace holdfast::workload {

class VaultProxy;

/// The only path between a sandbox and anything else. It starts closed, and stays open only as long as `apply` renews
/// its lease. Only the loop's thread may call it. Its owner must stop the loop, join `pools`, and destroy the loop's
/// pending tasks before the gateway.
class Gateway {
 public:
  /// `control` and `options.vault` may be absent if no policy has a destination.
  Gateway(asio::io_context& loop, BlockingPools& pools, const SandboxNetwork& network, Control* control,
          GatewayOptions options);
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;
  ~Gateway();

  /// The inside addresses that a published port leads to.
  using PortTargets = std::function<std::vector<IpAddress>(const std::string& port)>;
  using HttpRoutes = std::function<std::vector<HttpRoute>()>;
  using FindContainer = std::function<std::optional<IpAddress>(const std::string& name)>;
  /// Opens the listeners inside the sandbox. Errors: unavailable "workload.system"; those of ServerLink and VaultProxy.
  Result<void> listen(PortTargets targets, HttpRoutes routes, FindContainer find_container);
  /// Opens them in a container's own namespace too. Any thread may call it. Errors: unavailable "workload.system".
  Result<void> listen_in(const SandboxNetwork& network);
  /// Closes the connections that `policy` no longer allows. Errors: unavailable "workload.publish"; the rest of the
  /// policy then applies.
  Result<void> apply(const Policy& policy, Moment lease_end);
  /// Closes every destination and port until the next `apply`.
  void close_all(const std::string& reason);
  /// Relays nothing until the next `apply`, and closes everything if that takes longer than kPauseMax. The
  /// connections of staff ports end at once.
  void pause_without_contact();
  /// Closes them for good, and stops listening outside. The vault stays reachable, so that containers can finish.
  void shut_down();
  bool is_shut_down() const { return is_shut_down_; }
  /// Until `end`, a client of a published port waits for a container to listen, instead of being reset.
  void hold_clients_until(Moment end) { hold_end_ = end; }
  /// Makes new clients wait, and returns when the requests and mails in progress seem complete, or after five seconds.
  Async<void> drain_requests();
  /// Ends that wait. It also ends by itself if a container is slow to stop or start.
  void admit_requests();
  bool is_draining() const { return steady_now() < drain_end_; }
  /// Drops the reserved bytes. With `to_return`, the next report gives them back.
  void drop_credit(bool to_return);

  /// What has not been reported yet.
  Report& unreported() { return unreported_; }
  void count_blocked(const std::string& attempt);
  /// Keeps attempts for the next report, without counting them in the metrics.
  void keep_blocked(const std::string& attempt, std::uint64_t count);
  void add_metrics(Exposition& out) const;
  std::set<protocol::Validity> certificate_validities() const;
  /// Of the staff ports that listen, by name.
  std::map<std::string, std::uint16_t> staff_port_numbers() const;
  /// Judges each HTTPS port again. `is_front_page_broken` blocks, and runs only for a port with mostly errors.
  Async<void> check_sites(std::function<bool(const Policy::Entry&)> is_front_page_broken);
  /// Another release serves, so the responses so far say nothing.
  void forget_site_health();
  std::map<std::string, UnixMillis> failing_ports() const;
  std::uint64_t agreement_version() const { return agreement_; }
  /// Connects to the app at each port, and describes the first one that cannot serve. Empty if all can.
  Async<std::string> find_awaited_port();
  /// True if the workload has sent anything to a client or a destination.
  bool has_served() const;
  /// Names the first closed port and its reason. Empty if all are open.
  std::string describe_closed_port() const;
  /// Why each port serves nobody, as a word of kPortClosures. `of_policy` is the word for those that the policy closes.
  std::map<std::string, std::string> closed_ports(std::string_view of_policy) const;

 private:
  using ConnectionPtr = std::shared_ptr<Connection>;
  using Udp = asio::ip::udp;
  enum class InsidePeer : std::uint8_t { app, nginx };

  // ---- gateway.cc: the policy and the listeners
  bool is_open(const Endpoint& endpoint) const { return endpoint.closed.empty() && steady_now() < lease_end_; }
  /// Waits while the gateway is paused. False if the connection may not continue.
  Async<bool> await_open(Connection& connection);
  bool has_room(bool is_inbound) const;
  void set_closed(Endpoint& endpoint, const std::string& reason) const;
  Result<void> publish(const std::shared_ptr<Endpoint>& endpoint);
  Async<void> accept_inside(Tcp::acceptor listener);
  void dispatch(Tcp::socket socket);
  Async<void> serve_udp(Udp::socket socket, bool is_resolver);
  Bytes answer(const DnsQuery& query);
  void assign_addresses();

  // ---- outbound.cc
  Async<void> serve_outbound(ConnectionPtr connection);
  Async<bool> check_server_name(Connection& connection, Bytes& first_bytes);
  bool refuses_for_limit(const Endpoint& endpoint);
  Async<bool> connect_outside(Connection& connection);
  Async<bool> reserve(Connection& connection, bool connects);
  Async<Result<Grant>> request_grant(Connection& connection, ReserveCall call);
  /// The addresses that the guard lets through. If there are none, the attempt is counted.
  Async<std::vector<IpAddress>> resolve_outside(const EndpointRule& rule);

  // ---- inbound.cc
  Async<void> accept_outside(std::shared_ptr<Endpoint> endpoint);
  Async<void> serve_inbound(ConnectionPtr connection);
  /// Connects, and retries while clients are held or nginx starts.
  Async<bool> await_inside(Connection& connection, InsidePeer peer);
  Async<bool> connect_inside(Connection& connection);
  static Async<bool> send_proxy_header(Connection& connection);

  // ---- dev_access.cc
  Result<void> open_forwards();
  Async<void> accept_forwarded(std::shared_ptr<Endpoint> endpoint);

  // ---- drain.cc
  bool has_open_requests(Moment drain_start) const;

  // ---- https_inbound.cc
  Result<void> start_https(const std::shared_ptr<Endpoint>& endpoint);
  /// Returns why the port cannot serve; empty if it can.
  std::string apply_https(const std::shared_ptr<Endpoint>& endpoint, const agreement::BrowserPolicy& policy);
  Async<bool> connect_nginx(Connection& connection);
  Async<void> serve_fallback(ConnectionPtr connection);

  // ---- staff_gate.cc
  void apply_staff(Endpoint& endpoint, const Policy::Entry& entry) const;
  Async<void> answer_staff_request(std::shared_ptr<Endpoint> endpoint, Tcp::socket nginx);
  /// Returns the response to a link.
  Async<std::string> redeem_link(const Endpoint& endpoint, std::string link);

  // ---- relay.cc
  void relay(const ConnectionPtr& connection, Bytes first_bytes);
  Async<void> pass_out(ConnectionPtr connection, Bytes pending);
  Async<void> pass_in(ConnectionPtr connection);
  std::uint64_t allowance(Connection& connection);
  void charge(Connection& connection, std::size_t bytes);
  Async<bool> send_out(Connection& connection, Bytes bytes);

  asio::any_io_executor loop_;
  BlockingPools& pools_;
  const SandboxNetwork& network_;
  Control* control_;
  const GatewayOptions options_;
  std::unique_ptr<ServerLink> server_;
  std::unique_ptr<VaultProxy> vault_;

  std::uint64_t agreement_ = 0;
  Moment lease_end_, hold_end_, drain_end_;
  asio::steady_timer lease_timer_;  ///< ends the lease, and then the pause
  asio::steady_timer resumed_;      ///< cancelled to wake the connections that a pause holds
  PortTargets targets_;
  HttpRoutes routes_;
  std::optional<PrivateTmpfs> nginx_files_;
  std::map<std::string, std::shared_ptr<Endpoint>> endpoints_;
  std::vector<std::shared_ptr<Endpoint>> forwards_;
  FindContainer find_container_;
  HostAddresses hosts_{network_.is_attached() ? kFirstClusterAddress : kFirstSandboxAddress};
  bool answers_all_names_ = false;
  std::uint64_t other_lookups_ = 0;
  Report unreported_;
  std::map<std::string_view, std::uint64_t> blocked_by_reason_;
  /// All connections read into this one buffer, so an idle connection has none.
  Bytes buffer_;
  int descriptors_max_ = 0;
  bool is_shut_down_ = false;
  std::vector<IpAddress> local_addresses_;
  Moment local_addresses_expire_;
};

}  // namespace holdfast::workload
