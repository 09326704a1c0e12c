#pragma once

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <memory>
#include <string>
#include <vector>

#include "workload/gateway/loop.h"
#include "workload/gateway/options.h"

namespace holdfast::workload {

using TlsStream = asio::ssl::stream<Tcp::socket>;

/// Connections from the gateway's event loop to the Holdfast server, under the gateway's certificate. Only the loop's
/// thread may call it.
class ServerLink {
 public:
  struct Response {
    int status = 0;
    std::string body;
  };

  /// `resolver` resolves the server's name. Errors: invalid "workload.certificate"; unavailable "workload.system".
  static Result<std::unique_ptr<ServerLink>> create(const VaultAccess& access, const asio::any_io_executor& loop,
                                                    asio::thread_pool& resolver);
  /// The last addresses that the server's name had; never empty.
  const std::vector<IpAddress>& addresses() const { return addresses_; }

  TlsStream new_stream() { return {loop_, context_}; }
  /// Connects a new stream, and verifies the server's certificate.
  Async<bool> connect(TlsStream& stream);

  /// Sends a JSON body on a kept-alive connection. `fields` are header lines, each ending in CRLF. A request is never
  /// sent twice. Errors: unavailable "workload.system".
  Async<Result<Response>> post(const std::string& path, const std::string& fields, const std::string& body);

 private:
  ServerLink(const VaultAccess& access, const asio::any_io_executor& loop, asio::thread_pool& resolver)
      : host_(access.host), port_(access.port), loop_(loop), resolver_(resolver), call_ended_(loop, Moment::max()) {}
  /// Null if no kept connection is still open.
  std::unique_ptr<TlsStream> take_idle();
  Async<std::optional<Response>> exchange(const std::string& request);

  std::string host_;
  std::uint16_t port_;
  asio::any_io_executor loop_;
  asio::thread_pool& resolver_;
  std::vector<IpAddress> addresses_;
  asio::ssl::context context_{asio::ssl::context::tlsv13_client};
  std::vector<std::unique_ptr<TlsStream>> idle_;
  std::size_t calls_in_flight_ = 0;
  asio::steady_timer call_ended_;  ///< Calls beyond the limit wait on it, and each call that ends wakes one.
};

}  // namespace holdfast::workload
