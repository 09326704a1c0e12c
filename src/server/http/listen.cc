#include "server/http/listen.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>

namespace holdfast::server {

namespace asio = boost::asio;
using boost::system::error_code;

void raise_file_limit(std::uint32_t connections) {
  constexpr rlim_t kSparefiles = 1024;  // for the store, the log and the libraries
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const rlim_t wanted = std::min<rlim_t>(connections + kSparefiles, limit.rlim_max);
  if (limit.rlim_cur >= wanted) return;
  limit.rlim_cur = wanted;
  setrlimit(RLIMIT_NOFILE, &limit);
}

namespace {

enum class Use : std::uint8_t { reserve, listen };

Result<Tcp::acceptor> bind_to(asio::io_context& io, const Endpoint& endpoint, Use use) {
  const std::string where = fmt::format("{}:{}", endpoint.host, endpoint.port);
  error_code error;
  Tcp::resolver resolver(io);
  const auto found = resolver.resolve(endpoint.host, std::to_string(endpoint.port), Tcp::resolver::passive, error);
  if (error || found.empty()) {
    return fail(Code::invalid, "config.address", where,
                "this address cannot be resolved: " + error.message() + "; correct it in holdfast.yaml");
  }
  const Tcp::endpoint at = *found.begin();
  Tcp::acceptor acceptor(io);
  acceptor.open(at.protocol(), error);
  if (!error) acceptor.set_option(Tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(at, error);
  if (!error && use == Use::listen) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (!error) return acceptor;
  return fail(Code::unavailable, "server.listen", where,
              "cannot listen here: " + error.message() +
                  "; stop the process that uses this port, or set another port in holdfast.yaml");
}

}  // namespace

Result<Tcp::acceptor> listen_on(asio::io_context& io, const Endpoint& endpoint) {
  return bind_to(io, endpoint, Use::listen);
}

// With SO_REUSEADDR, a socket that does not listen shares its port with one that does: see socket(7).
Result<Descriptor> reserve_port(Endpoint& endpoint) {
  if (endpoint.port != 0) return Descriptor();
  asio::io_context io;
  HF_TRY(Tcp::acceptor socket, bind_to(io, endpoint, Use::reserve));
  error_code ignored;
  endpoint.port = socket.local_endpoint(ignored).port();
  return Descriptor(::fcntl(socket.native_handle(), F_DUPFD_CLOEXEC, 0));
}

Result<Tcp::acceptor> listen_with(asio::io_context& io, int socket) {
  int family = AF_INET;
  socklen_t size = sizeof family;
  ::getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &family, &size);
  Tcp::acceptor acceptor(io);
  error_code error;
  acceptor.assign(family == AF_INET6 ? Tcp::v6() : Tcp::v4(), ::fcntl(socket, F_DUPFD_CLOEXEC, 0), error);
  if (!error) return acceptor;
  return fail(Code::unavailable, "server.listen", "", "cannot take over the listening socket: " + error.message());
}

}  // namespace holdfast::server
