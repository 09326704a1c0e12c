#pragma once

#include <boost/asio/ssl/context.hpp>
#include <memory>

#include "workload/gateway/loop.h"
#include "workload/gateway/options.h"

namespace holdfast::workload {

/// Ends the workload's TLS connections to the vault, and passes their bytes to the server under the gateway's
/// certificate. The workload's own certificate comes from an authority that only this process trusts. The server
/// decides each request, so the proxy reads none.
class VaultProxy {
 public:
  /// Errors: invalid "workload.certificate"; unavailable "workload.system".
  static Result<std::unique_ptr<VaultProxy>> create(const VaultAccess& access, asio::thread_pool& pool);
  /// A connection holds TLS buffers outside the containers' memory limits, so their number is bounded.
  bool has_room() const;
  Async<void> serve(Tcp::socket socket);
  /// The last addresses that the server's name had; never empty.
  const std::vector<IpAddress>& server_addresses() const { return server_addresses_; }

 private:
  VaultProxy(const VaultAccess& access, asio::thread_pool& pool)
      : host_(access.host), port_(access.port), pool_(pool) {}

  std::string host_;
  std::uint16_t port_;
  asio::thread_pool& pool_;
  std::vector<IpAddress> server_addresses_;
  std::shared_ptr<bool> open_connections_ = std::make_shared<bool>();  ///< Each connection holds a reference.
  asio::ssl::context inside_{asio::ssl::context::tlsv13_server}, outside_{asio::ssl::context::tlsv13_client};
};

}  // namespace holdfast::workload
