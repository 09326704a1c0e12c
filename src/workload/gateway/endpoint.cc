#include "workload/gateway/endpoint.h"

#include "workload/gateway/https_port.h"

namespace holdfast::workload {

void reset_on_close(Tcp::socket& socket, bool resets) {
  // Asio clears a linger option that was set through it when it destroys the socket.
  const linger option{resets ? 1 : 0, 0};
  if (socket.is_open()) setsockopt(socket.native_handle(), SOL_SOCKET, SO_LINGER, &option, sizeof option);
}

Connection::Connection(const asio::any_io_executor& loop, std::shared_ptr<Endpoint> of)
    : inside(loop), outside(loop), endpoint(std::move(of)), half_closed(loop) {
  endpoint->connections.push_back(*this);
}

void Connection::abort() {
  is_aborted = true;
  half_closed.cancel();
  for (Tcp::socket* socket : {&outside, &inside}) {
    reset_on_close(*socket);
    boost::system::error_code ignored;
    socket->close(ignored);  // NOLINT(bugprone-unused-return-value)
  }
}

void Connection::note_bytes(const Tcp::socket& from) {
  const bool is_mail = endpoint->rule.protocol == agreement::Destination::Protocol::smtp;
  const bool is_request = (&from == &inside) == endpoint->is_destination();
  if (is_mail || (is_request && !unanswered_since)) {
    unanswered_since = steady_now();
  } else if (!is_request) {
    unanswered_since.reset();
  }
}

Endpoint::Endpoint(const asio::any_io_executor& loop, EndpointRule defined)
    : rule(std::move(defined)),
      credit(rule.limit_bytes),
      reserved(loop, Moment::max()),
      quota(rule.limit_bytes),
      listener(loop) {
  for (const std::string& text : rule.from) {
    if (const auto range = AddressRange::parse(text)) ranges.push_back(*range);
  }
}

void Endpoint::abort_connections() {
  for (Connection& connection : connections) connection.abort();
}

void Endpoint::close(std::string reason) {
  closed = std::move(reason);
  abort_connections();
}

void Endpoint::unpublish() {
  boost::system::error_code ignored;
  listener.close(ignored);  // NOLINT(bugprone-unused-return-value)
  if (https) https->stop();
}

}  // namespace holdfast::workload
