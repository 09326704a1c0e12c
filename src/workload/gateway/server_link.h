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

  TlsStream new_stream();
  /// Connects a new stream, and verifies the server's certificate.
  Async<bool> connect(TlsStream& stream);

  /// Sends a JSON body with the gateway's proof on a kept-alive connection. A request is never sent twice.
  /// Errors: unavailable "workload.system".
  Async<Result<Response>> post(const std::string& path, const std::string& body);

 private:
  ServerLink(const VaultAccess& access, const asio::any_io_executor& loop, asio::thread_pool& resolver)
      : source_(access.credentials),
        host_(access.host),
        port_(access.port),
        loop_(loop),
        resolver_(resolver),
        call_ended_(loop, Moment::max()) {}
  /// Changes to the credentials in force. After an error, the former ones stay.
  Result<void> refresh();
  /// Null if no kept connection is still open.
  std::unique_ptr<TlsStream> take_idle();
  Async<std::optional<Response>> exchange(const std::string& request);

  CredentialSource source_;
  std::shared_ptr<const TlsCredentials> credentials_;  ///< of context_ and idle_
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
