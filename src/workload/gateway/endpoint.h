#pragma once

#include <boost/intrusive/list.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "workload/gateway/control.h"
#include "workload/gateway/loop.h"

namespace holdfast::workload {

/// Connections wait this long for the server, so that a failover only delays them.
inline constexpr std::chrono::seconds kPauseMax{30};

struct Endpoint;
class HttpsPort;
class Nginx;

/// The two sockets of one connection through the gateway. The tasks that serve it share its ownership.
struct Connection : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  Connection(const asio::any_io_executor& loop, std::shared_ptr<Endpoint> of);
  /// Resets both sockets, which discards what the kernel has not sent yet.
  void abort();
  /// Updates `unanswered_since` for bytes that the gateway has read from `from`.
  void note_bytes(const Tcp::socket& from);

  Tcp::socket inside, outside;
  std::shared_ptr<Endpoint> endpoint;
  IpAddress client;                    ///< of a published port
  std::shared_ptr<const Nginx> nginx;  ///< at the other end of `inside`, for an HTTPS port
  bool is_aborted = false;
  bool has_write_failed = false;  ///< to the outside
  int directions_open = 2;
  /// Set while the side that connected seems to wait for a response. A mail session counts until it ends.
  std::optional<Moment> unanswered_since = steady_now();
  asio::steady_timer half_closed;  ///< cancelled when the second direction ends
};

/// The state of one destination or published port. A new definition in the agreement gets a new object.
struct Endpoint {
  Endpoint(const asio::any_io_executor& loop, EndpointRule defined);
  bool is_destination() const { return !rule.host.empty(); }
  void abort_connections();
  /// Aborts its connections, and refuses new ones until `closed` is cleared.
  void close(std::string reason);
  /// Closes a port's listener, and ends its nginx.
  void unpublish();

  EndpointRule rule;
  std::string closed;  ///< why nothing may pass; empty if it is open
  boost::intrusive::list<Connection, boost::intrusive::constant_time_size<false>> connections;
  Totals totals;  ///< for the metrics, like the next two
  std::uint64_t failed_connections = 0, limit_refusals = 0;

  // ---- of a destination
  Credit credit;
  bool is_reserving = false;
  asio::steady_timer reserved;  ///< cancelled when a reservation returns
  bool is_exhausted = false;    ///< The last reservation was refused for the limit.
  Moment retry_at;              ///< The server is not asked again before.

  // ---- of a published port
  AddressQuota quota;
  std::vector<AddressRange> ranges;
  Tcp::acceptor listener;
  std::shared_ptr<HttpsPort> https;
  std::optional<UnixMillis> failing_since;  ///< Its app answers mostly with errors.
  std::optional<StaffPasses> staff;         ///< only of a staff port
};

/// Makes closing the socket reset the connection, also when the process is killed. `resets` false undoes it.
void reset_on_close(Tcp::socket& socket, bool resets = true);

}  // namespace holdfast::workload
