#include "workload/gateway/vault_proxy.h"

#include <boost/asio/write.hpp>

#include "workload/gateway/endpoint.h"

namespace holdfast::workload {
namespace {

constexpr long kVaultConnectionsMax = 512;
constexpr std::chrono::seconds kVaultSetupWithin{10};

struct TlsPair {
  TlsStream workload, server;
  std::shared_ptr<bool> counted;
};

/// Copies until `from` ends, and then ends the other stream's socket in the same way. A failed write ends only this
/// direction, because the server may have responded before it read the whole request.
Async<void> copy_tls(std::shared_ptr<TlsPair> pair, bool to_server) {
  TlsStream& from = to_server ? pair->workload : pair->server;
  TlsStream& to = to_server ? pair->server : pair->workload;
  Bytes record(16U << 10, '\0');
  while (true) {
    const auto [ended, size] = co_await from.async_read_some(asio::buffer(record), kTuple);
    if (ended) {
      const bool is_orderly = ended == asio::error::eof || ended == asio::ssl::error::stream_truncated;
      reset_on_close(to.next_layer(), !is_orderly);
      boost::system::error_code ignored;
      to.next_layer().close(ignored);  // NOLINT(bugprone-unused-return-value)
      co_return;
    }
    const auto [failed, sent] = co_await asio::async_write(to, asio::buffer(record.data(), size), kTuple);
    if (failed) co_return;
  }
}

}  // namespace

Result<std::unique_ptr<VaultProxy>> VaultProxy::create(const VaultAccess& access, ServerLink& server) {
  std::unique_ptr<VaultProxy> out(new VaultProxy(server));
  try {
    out->inside_.use_certificate_chain(asio::buffer(access.inside_certificate));
    out->inside_.use_private_key(asio::buffer(access.inside_key), asio::ssl::context::pem);
    out->inside_.add_certificate_authority(asio::buffer(access.inside_authority));
    out->inside_.set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert);
    SSL_CTX_set_num_tickets(out->inside_.native_handle(), 0);
  } catch (const boost::system::system_error& error) {
    return fail(Code::invalid, "workload.certificate", kVaultHost,
                std::string("the certificate for the sandbox cannot be used: ") + error.what());
  }
  return out;
}

bool VaultProxy::has_room() const { return open_connections_.use_count() <= kVaultConnectionsMax; }

Async<void> VaultProxy::serve(Tcp::socket socket) {
  const asio::any_io_executor loop = socket.get_executor();
  const auto pair =
      std::make_shared<TlsPair>(TlsPair{{std::move(socket), inside_}, server_.new_stream(), open_connections_});
  const Deadline for_workload(pair->workload.next_layer(), kVaultSetupWithin);
  const int enabled = 1;
  setsockopt(pair->workload.next_layer().native_handle(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  const auto [refused] = co_await pair->workload.async_handshake(TlsStream::server, kTuple);
  if (refused) co_return;
  const bool is_connected = co_await server_.connect(pair->server);
  if (!is_connected) co_return;
  reset_on_close(pair->workload.next_layer(), false);
  start_task(loop, copy_tls(pair, true));
  start_task(loop, copy_tls(pair, false));
}

}  // namespace holdfast::workload
