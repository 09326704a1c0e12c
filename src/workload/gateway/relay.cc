// Copies bytes between the two sockets of a connection. What leaves the sandbox is charged before it is sent.
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <boost/asio/write.hpp>

#include "workload/filter/client_hello.h"
#include "workload/gateway/gateway.h"

namespace holdfast::workload {
namespace {

/// After this many reads in a row, a connection lets the others and the server's orders have the thread.
constexpr int kReadsPerTurn = 8;
constexpr std::chrono::seconds kDrainWithin{60}, kHalfClosedWithin{60};

bool would_block(ssize_t result) { return result < 0 && (errno == EAGAIN || errno == EINTR); }

Async<bool> wait_readable(Tcp::socket& socket) {
  const auto [error] = co_await socket.async_wait(Tcp::socket::wait_read, kTuple);
  co_return !error;
}

/// Sends what the kernel takes at once, and returns the rest.
ByteView send_now(Tcp::socket& socket, ByteView bytes) {
  const ssize_t sent = send(socket.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  return bytes.substr(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
}

/// Takes a copy, because the shared buffer is overwritten while it waits.
Async<bool> send_rest(Tcp::socket& socket, Bytes bytes) {
  const auto [error, size] = co_await asio::async_write(socket, asio::buffer(bytes), kTuple);
  co_return !error;
}

/// After a reset the kernel still counts the bytes that it has dropped, so the state is checked too.
bool has_unsent(Tcp::socket& socket) {
  int bytes = 0;
  tcp_info info{};
  socklen_t size = sizeof info;
  return getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_state != TCP_CLOSE &&
         ioctl(socket.native_handle(), SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

/// Waits until the kernel has sent everything outside. Until then the connection stays within reach of a suspension.
Async<bool> drain(Connection& connection) {
  const Moment until = steady_now() + kDrainWithin;
  while (!connection.is_aborted && has_unsent(connection.outside) && steady_now() < until) {
    co_await pause_for(std::chrono::milliseconds(50));
  }
  co_return steady_now() < until;
}

/// A client that never closes must not hold its descriptors after the workload has closed.
Async<void> expire_half_closed(Connection& connection) {
  do {
    connection.half_closed.expires_after(kHalfClosedWithin);
    const auto [cancelled] = co_await connection.half_closed.async_wait(kTuple);
    if (cancelled || connection.directions_open == 0) co_return;
  } while (has_unsent(connection.outside));
  connection.abort();
}

/// Passes the end of one direction on. A failed write ends only its own direction too, because the peer may have sent
/// a response before it closed.
Async<void> end_direction(Connection& connection, Tcp::socket& to) {
  if (connection.is_aborted) co_return;
  shutdown(to.native_handle(), SHUT_WR);
  if (--connection.directions_open > 0) {
    if (&to == &connection.outside && !connection.endpoint->is_destination()) co_await expire_half_closed(connection);
    co_return;
  }
  connection.half_closed.cancel();
  const bool is_drained = co_await drain(connection);
  reset_on_close(connection.inside, false);
  reset_on_close(connection.outside, !is_drained);
}

}  // namespace

void Gateway::relay(const ConnectionPtr& connection, Bytes first_bytes) {
  const int enabled = 1;
  for (Tcp::socket* socket : {&connection->inside, &connection->outside}) {
    reset_on_close(*socket);
    setsockopt(socket->native_handle(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  }
  setsockopt(connection->outside.native_handle(), SOL_SOCKET, SO_KEEPALIVE, &enabled, sizeof enabled);
  start_task(loop_, pass_out(connection, std::move(first_bytes)));
  start_task(loop_, pass_in(connection));
}

std::uint64_t Gateway::allowance(Connection& connection) {
  Endpoint& endpoint = *connection.endpoint;
  if (connection.is_aborted || !is_open(endpoint)) return 0;
  return endpoint.is_destination() ? endpoint.credit.available(steady_now())
                                   : endpoint.quota.available(connection.client, SystemClock().now());
}

void Gateway::charge(Connection& connection, std::size_t bytes) {
  Endpoint& endpoint = *connection.endpoint;
  if (endpoint.is_destination()) {
    endpoint.credit.spend(bytes);
  } else {
    endpoint.quota.spend(connection.client, bytes);
  }
  unreported_.traffic[endpoint.rule.name].sent += bytes;
  endpoint.totals.sent += bytes;
}

/// Sends all of `bytes`, and reserves more of the limit where that is needed.
Async<bool> Gateway::send_out(Connection& connection, Bytes bytes) {
  Endpoint& endpoint = *connection.endpoint;
  for (ByteView rest = bytes; !rest.empty();) {
    const bool may_pass = co_await await_open(connection);
    if (!may_pass) co_return false;
    const std::size_t size = std::min<std::uint64_t>(allowance(connection), rest.size());
    if (size == 0 && !endpoint.is_destination()) {
      count_blocked("limit " + endpoint.rule.name);
      co_return false;
    }
    if (size == 0) {
      const bool is_reserved = co_await reserve(connection, false);
      if (!is_reserved) co_return false;
      continue;
    }
    charge(connection, size);
    const auto [error, sent] = co_await asio::async_write(connection.outside, asio::buffer(rest.data(), size), kTuple);
    connection.has_write_failed = error.failed();
    if (error) co_return false;
    rest.remove_prefix(size);
  }
  co_return true;
}

Async<void> Gateway::pass_out(ConnectionPtr connection, Bytes pending) {
  std::optional<StartTlsFinder> start_tls;
  if (connection->endpoint->rule.protocol == agreement::Destination::Protocol::smtp) start_tls.emplace();
  bool is_good = co_await send_out(*connection, std::move(pending));
  for (int reads = 0; is_good && !connection->is_aborted; ++reads) {
    if (!is_open(*connection->endpoint)) is_good = co_await await_open(*connection);
    if (!is_good) break;
    const ssize_t size = recv(connection->inside.native_handle(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (size == 0) co_return co_await end_direction(*connection, connection->outside);
    if (size < 0) {
      if (!would_block(size)) break;
      is_good = co_await wait_readable(connection->inside);
      reads = 0;
      continue;
    }
    connection->note_bytes(connection->inside);
    const ByteView bytes(buffer_.data(), static_cast<std::size_t>(size));
    const std::size_t at = start_tls ? start_tls->find(bytes) : ByteView::npos;
    if (start_tls && start_tls->has_plain_mail()) {
      count_blocked("not-tls " + connection->endpoint->rule.name);
      // RFC 3207, 4. The app's own log then shows the cause.
      constexpr std::string_view kRefusal = "530 5.7.0 Must issue a STARTTLS command first\r\n";
      static_cast<void>(
          ::send(connection->inside.native_handle(), kRefusal.data(), kRefusal.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
      break;
    }
    if (at != ByteView::npos) {
      start_tls.reset();
      Bytes held(bytes.substr(0, at)), hello(bytes.substr(at));
      is_good = co_await check_server_name(*connection, hello);
      held += hello;
      if (is_good) is_good = co_await send_out(*connection, std::move(held));
    } else if (allowance(*connection) < bytes.size()) {
      Bytes copy(bytes);
      is_good = co_await send_out(*connection, std::move(copy));
    } else {
      charge(*connection, bytes.size());
      Bytes rest(send_now(connection->outside, bytes));
      if (!rest.empty()) is_good = co_await send_rest(connection->outside, std::move(rest));
      connection->has_write_failed = !is_good;
    }
    if (reads % kReadsPerTurn == kReadsPerTurn - 1) co_await asio::post(loop_, asio::use_awaitable);
  }
  if (connection->has_write_failed) co_return co_await end_direction(*connection, connection->outside);
  co_await drain(*connection);  // These bytes are charged, and may be the workload's last response.
  connection->abort();
}

Async<void> Gateway::pass_in(ConnectionPtr connection) {
  bool is_good = true;
  for (int reads = 0; is_good && !connection->is_aborted; ++reads) {
    if (!is_open(*connection->endpoint)) is_good = co_await await_open(*connection);
    if (!is_good) break;
    const ssize_t size = recv(connection->outside.native_handle(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (size == 0) co_return co_await end_direction(*connection, connection->inside);
    if (size < 0) {
      if (!would_block(size)) break;
      is_good = co_await wait_readable(connection->outside);
      reads = 0;
      continue;
    }
    unreported_.traffic[connection->endpoint->rule.name].received += static_cast<std::uint64_t>(size);
    connection->note_bytes(connection->outside);
    connection->endpoint->totals.received += static_cast<std::uint64_t>(size);
    Bytes rest(send_now(connection->inside, {buffer_.data(), static_cast<std::size_t>(size)}));
    if (!rest.empty()) is_good = co_await send_rest(connection->inside, std::move(rest));
    if (!is_good) co_return co_await end_direction(*connection, connection->inside);
    if (reads % kReadsPerTurn == kReadsPerTurn - 1) co_await asio::post(loop_, asio::use_awaitable);
  }
  connection->abort();
}

}  // namespace holdfast::workload
