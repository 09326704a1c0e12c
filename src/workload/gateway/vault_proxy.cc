#include "workload/gateway/vault_proxy.h"

#include <poll.h>

#include <boost/asio/write.hpp>

#include "workload/gateway/endpoint.h"

namespace holdfast::workload {
namespace {

constexpr long kVaultConnectionsMax = 512;
constexpr std::chrono::seconds kVaultSetupWithin{10};
constexpr std::chrono::milliseconds kVaultRetryEvery{250};

// NOLINTNEXTLINE(bugprone-exception-escape): moving a stream constructs only constant, valid dates for its timers.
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

Async<bool> accept_tls(TlsStream& stream) {
  const Deadline deadline(stream.next_layer(), kVaultSetupWithin);
  const auto [refused] = co_await stream.async_handshake(TlsStream::server, kTuple);
  co_return !refused;
}

bool has_peer_closed(Tcp::socket& socket) {
  pollfd watched{socket.native_handle(), POLLRDHUP, 0};
  return poll(&watched, 1, 0) > 0;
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
  auto pair = std::make_shared<TlsPair>(TlsPair{{std::move(socket), inside_}, server_.new_stream(), open_connections_});
  const int enabled = 1;
  setsockopt(pair->workload.next_layer().native_handle(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  const bool is_accepted = co_await accept_tls(pair->workload);
  if (!is_accepted) co_return;
  // Only connecting is retried. No byte of a request has been sent yet, so none can be executed twice.
  const Moment give_up = steady_now() + kPauseMax;
  while (true) {
    const bool is_connected = co_await server_.connect(pair->server);
    // A request that its caller has abandoned could overwrite a later one.
    if (has_peer_closed(pair->workload.next_layer())) co_return;
    if (is_connected) break;
    if (steady_now() >= give_up) co_return;
    co_await pause_for(kVaultRetryEvery);
    // A failed handshake leaves the stream unusable.
    pair = std::make_shared<TlsPair>(TlsPair{std::move(pair->workload), server_.new_stream(), open_connections_});
  }
  reset_on_close(pair->workload.next_layer(), false);
  start_task(loop, copy_tls(pair, true));
  start_task(loop, copy_tls(pair, false));
}

}  // namespace holdfast::workload
