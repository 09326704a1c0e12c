#pragma once

#include <boost/asio/ssl/context.hpp>
#include <memory>

#include "workload/gateway/server_link.h"

namespace holdfast::workload {

/// Ends the workload's TLS connections to the vault, and passes their bytes to the server under the gateway's
/// certificate. The workload's own certificate comes from an authority that only this process trusts. The server
/// decides each request, so the proxy reads none.
class VaultProxy {
 public:
  /// Errors: invalid "workload.certificate".
  static Result<std::unique_ptr<VaultProxy>> create(const VaultAccess& access, ServerLink& server);
  /// A connection holds TLS buffers outside the containers' memory limits, so their number is bounded.
  bool has_room() const;
  Async<void> serve(Tcp::socket socket);

 private:
  explicit VaultProxy(ServerLink& server) : server_(server) {}

  ServerLink& server_;
  std::shared_ptr<bool> open_connections_ = std::make_shared<bool>();  ///< Each connection holds a reference.
  asio::ssl::context inside_{asio::ssl::context::tlsv13_server};
};

}  // namespace holdfast::workload
