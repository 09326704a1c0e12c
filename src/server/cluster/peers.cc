#include "server/cluster/peers.h"

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "base/hash.h"
#include "base/secret.h"

namespace holdfast::server {

using trustee::Async;

namespace {

constexpr std::uint32_t kPeerFrameBytesMax = 64u << 20;

/// The handshake has the other end prove that it holds the key of its certificate (RFC 8446 §4.4.3). So nothing else in
/// that certificate matters.
int has_our_key(X509_STORE_CTX* chain, void* tls) {
  const EVP_PKEY* const theirs = X509_get0_pubkey(X509_STORE_CTX_get0_cert(chain));
  if (theirs && EVP_PKEY_eq(theirs, SSL_CTX_get0_privatekey(static_cast<SSL_CTX*>(tls))) == 1) return 1;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_CERT_REJECTED);
  return 0;
}

Async<bool> read_exactly(Transport& transport, Bytes& out) {
  for (std::size_t at = 0; at < out.size();) {
    const Transport::Moved got = co_await transport.read(out.data() + at, out.size() - at, Transport::Likely::here);
    if (got.error) co_return false;
    at += got.bytes;
  }
  co_return true;
}

}  // namespace

Result<PeerTls> make_peer_tls(ByteView cluster_key) {
  HF_TRY(const Key256 secret, Key256::from(cluster_key));
  Key256 seed = derive_key(secret, "holdfast peers tls");
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), Key256::kSize), EVP_PKEY_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), X509_free);
  auto out = std::make_shared<boost::asio::ssl::context>(boost::asio::ssl::context::tls);
  SSL_CTX* const tls = out->native_handle();
  X509* const own = certificate.get();
  const bool is_made = key && own && X509_gmtime_adj(X509_getm_notBefore(own), 0) &&
                       X509_gmtime_adj(X509_getm_notAfter(own), 0) && X509_set_pubkey(own, key.get()) == 1 &&
                       X509_sign(own, key.get(), nullptr) != 0 && SSL_CTX_use_certificate(tls, own) == 1 &&
                       SSL_CTX_use_PrivateKey(tls, key.get()) == 1;
  if (!is_made) {
    return fail(Code::internal, "cluster.tls", "",
                "OpenSSL could not create the Ed25519 certificate with which the servers authenticate each other; "
                "check that its configuration allows that algorithm");
  }
  SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION);
  SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(tls, has_our_key, tls);
  SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(tls, 0);
  SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  return out;
}

Async<std::optional<Bytes>> read_peer_frame(Transport& transport) {
  Bytes frame(sizeof(std::uint32_t), '\0');
  const bool has_size = co_await read_exactly(transport, frame);
  const std::uint32_t size = ByteReader(frame).u32();
  if (!has_size || size > kPeerFrameBytesMax) co_return std::nullopt;
  frame.resize(size);
  const bool is_whole = co_await read_exactly(transport, frame);
  if (!is_whole) co_return std::nullopt;
  co_return frame;
}

Async<bool> write_peer_frame(Transport& transport, ByteView frame) {
  Bytes whole;
  put_u32(whole, static_cast<std::uint32_t>(frame.size()));
  whole += frame;
  const auto error = co_await transport.write(whole);
  co_return !error;
}

Async<bool> Upstream::open(const LeaderAddress& leader, PeerPurpose purpose, ByteView greeting) {
  close();
  const auto [unreached] = co_await socket_.async_connect(leader.endpoint, trustee::kNoThrow);
  if (unreached || !socket_.is_open()) co_return false;
  transport_ = std::make_unique<Transport>(std::exchange(socket_, Socket(socket_.get_executor())), leader.tls);
  // After an ordinary close the kernel keeps sending, and a write that has failed could then replace a later one.
  if (purpose == PeerPurpose::requests) transport_->drop_unsent();
  if (transport_->tls()) SSL_set_connect_state(transport_->tls());
  const auto refused = co_await transport_->handshake();
  if (refused) co_return false;
  const Bytes frame = static_cast<char>(purpose) + Bytes(greeting);
  co_return co_await write_peer_frame(*transport_, frame);
}

void Upstream::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
  if (transport_) transport_->close();
}

Async<void> Bell::wait() {
  if (!has_rung_) {
    timer_.expires_after(kPeerBeat);
    co_await timer_.async_wait(trustee::kNoThrow);
  }
  has_rung_ = false;
}

void Bell::ring() {
  if (!std::exchange(has_rung_, true)) timer_.cancel();
}

}  // namespace holdfast::server
