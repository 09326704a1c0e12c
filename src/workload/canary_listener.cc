#include "workload/canary_listener.h"

#include <fmt/format.h>

#include <boost/asio/ip/udp.hpp>
#include <set>
#include <thread>

#include "base/secret.h"
#include "workload/gateway/loop.h"

namespace holdfast::workload {
namespace {

/// A canary sends TOKEN-pod-NODE or TOKEN-node-NODE. Anything else is a stranger's.
struct CanaryArrivals {
  std::string token;
  std::set<std::string> findings{};

  void add(std::string_view protocol, ByteView message, const asio::ip::address& sender) {
    const std::size_t at = message.find(token + "-");
    if (at == ByteView::npos) return;
    message.remove_prefix(at + token.size() + 1);
    message = message.substr(0, message.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-"));
    findings.insert(fmt::format("exit: {}node '{}' reached the listener by {}, from {}",
                                message.starts_with("pod-") ? "a pod on " : "", message.substr(message.find('-') + 1),
                                protocol, sender.to_string()));
  }

  Async<void> read_stream(Tcp::socket socket, asio::ip::address sender) {
    const Deadline deadline(socket, std::chrono::seconds(5));
    Bytes message(512, '\0');
    co_await socket.async_read_some(asio::buffer(message), kTuple);
    add("TCP", message, sender);
  }

  Async<void> accept_streams(Tcp::acceptor listener) {
    while (true) {
      Tcp::endpoint sender;
      auto [error, socket] = co_await listener.async_accept(sender, kTuple);
      if (!error) start_task(listener.get_executor(), read_stream(std::move(socket), sender.address()));
    }
  }

  Async<void> read_datagrams(asio::ip::udp::socket socket) {
    while (true) {
      asio::ip::udp::endpoint sender;
      Bytes message(512, '\0');
      co_await socket.async_receive_from(asio::buffer(message), sender, kTuple);
      add("UDP", message, sender.address());
    }
  }
};

}  // namespace

Result<std::vector<std::string>> listen_for_canaries(const IpAddress& address, std::uint16_t port,
                                                     const std::function<void(const Canary&)>& run_canaries) {
  const Tcp::endpoint where = to_endpoint(address, port);
  if (port == 0 || where.address().is_loopback() || where.address().is_unspecified()) {
    return fail(Code::invalid, "workload.listener", address.text(port),
                "no node could reach this, so the check would prove nothing; name an outside address of this machine, "
                "and a port");
  }
  CanaryArrivals arrivals{"canary" + to_hex(random_bytes(6))};
  asio::io_context loop;
  try {
    start_task(loop.get_executor(), arrivals.accept_streams(Tcp::acceptor(loop, where)));
    start_task(loop.get_executor(), arrivals.read_datagrams({loop, asio::ip::udp::endpoint(where.address(), port)}));
  } catch (const boost::system::system_error& error) {
    return fail(
        Code::invalid, "workload.listener", address.text(port),
        "cannot listen here (" + error.code().message() + "); name an address of this machine, and a free port");
  }
  const std::jthread caller([&] {
    run_canaries({address.text(), arrivals.token, port});
    loop.stop();
  });
  loop.run();
  loop.restart();
  loop.poll();
  return std::vector(arrivals.findings.begin(), arrivals.findings.end());
}

}  // namespace holdfast::workload
