#include "audit/witness/service.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <list>

namespace holdfast::witness {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using boost::system::error_code;
using Tcp = asio::ip::tcp;

namespace {

constexpr auto kNoThrow = asio::as_tuple(asio::use_awaitable);
constexpr std::size_t kConnectionsMax = 256;
/// A checkpoint may bear 16 signatures of nearly 5 kB (C2SP signed-note, "Format").
constexpr std::size_t kBodyBytesMax = 256u << 10;
constexpr std::string_view kAddLineage = "/add-lineage";
constexpr std::chrono::seconds kIdle{120}, kAnswer{10}, kPause{1};

Answer answer_to(Witness& witness, const http::request<http::string_body>& request) {
  constexpr std::string_view kAdd = "/add-checkpoint", kKey = "/witness.vkey", kCheckpoint = "/checkpoint";
  const std::string_view path(request.target().data(), request.target().size());
  const bool reads = request.method() == http::verb::get || request.method() == http::verb::head;
  if (path == kAdd) {
    if (request.method() == http::verb::post) return witness.add_checkpoint(request.body());
    return {405, "send checkpoints with POST\n"};
  }
  if (path == kAddLineage && request.method() == http::verb::post) return witness.add_lineage(request.body());
  if (path.ends_with("/lineage") && reads) return witness.lineage_version(path.substr(1, path.rfind('/') - 1));
  if (path == kKey && reads) return {200, witness.key().text() + "\n"};
  if (path.starts_with('/') && path.size() > kCheckpoint.size() && path.ends_with(kCheckpoint) && reads) {
    return witness.checkpoint(path.substr(1, path.size() - 1 - kCheckpoint.size()));
  }
  return {404, "a witness serves only POST /add-checkpoint, GET /witness.vkey and GET /ORIGIN-HASH/checkpoint\n"};
}

}  // namespace

struct Service::Impl {
  explicit Impl(Witness& w) : witness(w) {}

  Witness& witness;
  asio::io_context loop{1};
  Tcp::acceptor acceptor{loop};
  std::list<beast::tcp_stream> connections;  ///< the one whose last request is the longest ago comes first

  asio::awaitable<void> accept() {
    for (;;) {
      auto [error, socket] = co_await acceptor.async_accept(kNoThrow);
      if (!acceptor.is_open()) co_return;
      if (error) {  // out of files, most likely: connections end, and there is room again
        asio::steady_timer pause(loop, kPause);
        co_await pause.async_wait(kNoThrow);
        continue;
      }
      if (connections.size() >= kConnectionsMax) connections.front().close();
      connections.emplace_back(std::move(socket));
      asio::co_spawn(loop, serve(std::prev(connections.end())), asio::detached);
    }
  }

  asio::awaitable<void> serve(std::list<beast::tcp_stream>::iterator stream) {
    beast::flat_buffer buffer;
    for (bool more = true; more;) {
      http::request_parser<http::string_body> parser;
      parser.body_limit(kNoteBytesMax);
      stream->expires_after(kIdle);
      error_code broken = std::get<0>(co_await http::async_read_header(*stream, buffer, parser, kNoThrow));
      if (!broken && std::string_view(parser.get().target()) != kAddLineage) {
        parser.body_limit(kBodyBytesMax);
        if (parser.content_length().value_or(0) > kBodyBytesMax) broken = http::error::body_limit;
      }
      if (!broken) broken = std::get<0>(co_await http::async_read(*stream, buffer, parser, kNoThrow));
      if (broken && broken != http::error::body_limit) break;
      const auto& request = parser.get();
      Answer answer = broken ? Answer{413, "a request can be at most 256 KiB, or 4 MiB for a lineage\n"} : answer_to(witness, request);
      http::response<http::string_body> response(static_cast<http::status>(answer.status), request.version());
      response.set(http::field::content_type, beast::string_view(answer.type.data(), answer.type.size()));
      response.keep_alive(!broken && request.keep_alive());
      response.body() = std::move(answer.body);
      response.prepare_payload();
      if (request.method() == http::verb::head) response.body().clear();
      stream->expires_after(kAnswer);
      const auto [unsent, written] = co_await http::async_write(*stream, response, kNoThrow);
      more = !unsent && response.keep_alive();
      connections.splice(connections.end(), connections, stream);
    }
    connections.erase(stream);
  }

  void stop() {
    error_code ignored;
    acceptor.close(ignored);
    loop.stop();
  }
};

Service::Service(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Service::~Service() = default;

Result<std::unique_ptr<Service>> Service::create(Witness& witness, const std::string& host, std::uint16_t port) {
  auto impl = std::make_unique<Impl>(witness);
  error_code error;
  Tcp::resolver resolver(impl->loop);
  const auto found = resolver.resolve(host, std::to_string(port), Tcp::resolver::passive, error);
  if (!error) {
    const Tcp::endpoint at = *found.begin();
    impl->acceptor.open(at.protocol(), error);
    if (!error) impl->acceptor.set_option(Tcp::acceptor::reuse_address(true), error);
    if (!error) impl->acceptor.bind(at, error);
    if (!error) impl->acceptor.listen(asio::socket_base::max_listen_connections, error);
  }
  if (error) {
    return fail(
        Code::unavailable, "server.listen", host + ":" + std::to_string(port),
        "cannot listen here: " + error.message() + "; stop the process that uses this port, or choose another port");
  }
  return std::unique_ptr<Service>(new Service(std::move(impl)));
}

std::uint16_t Service::port() const {
  error_code ignored;
  return impl_->acceptor.local_endpoint(ignored).port();
}

void Service::run() {
  asio::co_spawn(impl_->loop, impl_->accept(), asio::detached);
  impl_->loop.run();
}

void Service::stop() {
  asio::post(impl_->loop, [this] { impl_->stop(); });
}

}  // namespace holdfast::witness
