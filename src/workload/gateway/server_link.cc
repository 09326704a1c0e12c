#include "workload/gateway/server_link.h"

#include <fmt/format.h>

#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "base/bytes.h"
#include "base/gateway_proof.h"
#include "base/protocol.h"
#include "workload/gateway/resolve.h"

namespace holdfast::workload {
namespace {

using ResponseParser = boost::beast::http::response_parser<boost::beast::http::string_body>;

/// The gateway's lease is shorter than a call's deadline, so a server that hangs opens nothing meanwhile.
constexpr std::chrono::seconds kServerConnectWithin{10}, kServerCallWithin{10};
/// This many connections are logged at once, and share the log's syncs.
constexpr std::size_t kServerCallsMax = 16;
constexpr std::size_t kResponseReadBytes = 2048, kResponseBodyBytesMax = 64U << 10;

/// True if `parser` then holds a whole response, and the server sent nothing after it.
Async<bool> read_response(TlsStream& stream, ResponseParser& parser, Moment until) {
  parser.eager(true);
  parser.body_limit(kResponseBodyBytesMax);
  Bytes unread;
  while (!parser.is_done()) {
    if (steady_now() >= until) co_return false;  // A deadline that passed between two reads has cancelled nothing.
    const std::size_t had = unread.size();
    unread.resize(had + kResponseReadBytes);
    const auto [ended, size] = co_await stream.async_read_some(asio::buffer(unread) + had, kTuple);
    if (ended) co_return false;
    unread.resize(had + size);
    boost::system::error_code error;
    unread.erase(0, parser.put(asio::buffer(unread), error));
    if (error && error != boost::beast::http::error::need_more) co_return false;
  }
  const bool is_drained = unread.empty();
  co_return is_drained;
}

}  // namespace

Result<std::unique_ptr<ServerLink>> ServerLink::create(const VaultAccess& access, const asio::any_io_executor& loop,
                                                       asio::thread_pool& resolver) {
  std::unique_ptr<ServerLink> out(new ServerLink(access, loop, resolver));
  out->addresses_ = resolve_host(access.host);
  if (out->addresses_.empty()) {
    return fail(Code::unavailable, "workload.system", access.host, "the server's host name cannot be resolved");
  }
  HF_CHECK(out->refresh());
  return out;
}

Result<void> ServerLink::refresh() {
  std::shared_ptr<const TlsCredentials> next = source_();
  if (next == credentials_) return {};
  try {
    asio::ssl::context context(asio::ssl::context::tlsv13_client);
    context.use_certificate_chain(asio::buffer(next->certificate));
    context.use_private_key(asio::buffer(next->key), asio::ssl::context::pem);
    if (next->authority.empty()) {
      context.set_default_verify_paths();
    } else {
      context.add_certificate_authority(asio::buffer(next->authority));
    }
    context.set_verify_mode(asio::ssl::verify_peer);
    context_ = std::move(context);
  } catch (const boost::system::system_error& error) {
    return fail(Code::invalid, "workload.certificate", "",
                std::string("the gateway's certificate or key cannot be used: ") + error.what());
  }
  credentials_ = std::move(next);
  idle_.clear();
  return {};
}

TlsStream ServerLink::new_stream() {
  static_cast<void>(refresh());
  return {loop_, context_};
}

Async<bool> ServerLink::connect(TlsStream& stream) {
  // A stream can outlive its context, and Asio deletes a context's callback with it.
  stream.set_verify_callback(asio::ssl::host_name_verification(host_));
  std::vector<IpAddress> addresses = co_await resolve_on(resolver_, host_);
  if (addresses.empty()) addresses = addresses_;
  addresses_ = addresses;
  for (const IpAddress& address : addresses) {
    Tcp::socket& socket = stream.next_layer();
    socket = Tcp::socket(loop_);
    const Deadline deadline(socket, kServerConnectWithin);
    const Tcp::endpoint target = to_endpoint(address, port_);
    const auto [unreachable] = co_await socket.async_connect(target, kTuple);
    if (unreachable) continue;
    const int enabled = 1;
    setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
    if (!IpAddress::parse(host_)) SSL_set_tlsext_host_name(stream.native_handle(), host_.c_str());
    const auto [untrusted] = co_await stream.async_handshake(TlsStream::client, kTuple);
    co_return !untrusted;
  }
  co_return false;
}

std::unique_ptr<TlsStream> ServerLink::take_idle() {
  while (!idle_.empty()) {
    std::unique_ptr<TlsStream> stream = std::move(idle_.back());
    idle_.pop_back();
    char byte = 0;
    // The server sends nothing between responses, except when it closes the connection.
    if (recv(stream->next_layer().native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN) {
      return stream;
    }
  }
  return nullptr;
}

Async<std::optional<ServerLink::Response>> ServerLink::exchange(const std::string& request) {
  const std::shared_ptr<const TlsCredentials> shown = credentials_;
  std::unique_ptr<TlsStream> stream = take_idle();
  if (!stream) {
    stream = std::make_unique<TlsStream>(loop_, context_);
    const bool is_connected = co_await connect(*stream);
    if (!is_connected) co_return std::nullopt;
  }
  const Moment until = steady_now() + kServerCallWithin;
  const Deadline deadline(stream->next_layer(), kServerCallWithin);
  const auto [failed, sent] = co_await asio::async_write(*stream, asio::buffer(request), kTuple);
  if (failed) co_return std::nullopt;
  ResponseParser parser;
  const bool is_whole = co_await read_response(*stream, parser, until);
  if (!is_whole) co_return std::nullopt;
  if (parser.keep_alive() && shown == credentials_) idle_.push_back(std::move(stream));
  co_return Response{static_cast<int>(parser.get().result_int()), std::move(parser.get().body())};
}

Async<Result<ServerLink::Response>> ServerLink::post(const std::string& path, const std::string& body) {
  const std::string authority = host_.find(':') == std::string::npos ? host_ : "[" + host_ + "]";
  while (calls_in_flight_ == kServerCallsMax) co_await call_ended_.async_wait(kTuple);
  ++calls_in_flight_;
  // The proof must match the connection's key, so nothing waits between here and the choice of a connection.
  static_cast<void>(refresh());
  const std::string request = fmt::format(
      "POST {} HTTP/1.1\r\nHost: {}:{}\r\n{}: {}\r\n{}: {}\r\nContent-Type: application/json\r\n"
      "Content-Length: {}\r\n\r\n{}",
      path, authority, port_, kGatewayProofField, credentials_->gateway_proof, kProtocolField, kProtocol, body.size(),
      body);
  std::optional<Response> response = co_await exchange(request);
  --calls_in_flight_;
  call_ended_.cancel_one();
  if (!response) co_return fail(Code::unavailable, "workload.system", host_, "the server did not respond");
  co_return *std::move(response);
}

}  // namespace holdfast::workload
