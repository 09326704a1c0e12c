#include "workload/port_probe.h"

#include <fmt/format.h>
#include <poll.h>

#include <array>
#include <charconv>

namespace holdfast::workload {
namespace {

constexpr int kProbeConnectsWithinMs = 1000;
constexpr std::chrono::seconds kProbeAnswersWithin{10};
constexpr std::size_t kProbeHeaderBytesMax = 64U << 10;

Descriptor connect_to_port(const Runtime& runtime, const SandboxNetwork& network, const EndpointRule& port) {
  for (const IpAddress& address : runtime.addresses_of(port.name)) {
    const Tcp::endpoint to = to_endpoint(address, port.port);
    Descriptor socket = network.open_socket(to.protocol().family(), SOCK_STREAM);
    if (!socket || (::connect(socket.get(), to.data(), static_cast<socklen_t>(to.size())) != 0 && errno != EINPROGRESS))
      continue;
    pollfd connected{socket.get(), POLLOUT, 0};
    if (poll(&connected, 1, kProbeConnectsWithinMs) == 1 && connected.revents == POLLOUT) return socket;
  }
  return Descriptor();
}

/// 0 if none has arrived. Only status lines are read, because nginx accepts headers that a strict parser refuses.
int final_status(std::string_view received) {
  constexpr std::string_view kLine = "HTTP/1.1 200";
  for (std::size_t at = 0; (at = received.find("HTTP/1.", at)) != std::string_view::npos; ++at) {
    const std::string_view digits = received.substr(at, kLine.size());
    int status = 0;
    if (digits.size() == kLine.size()) std::from_chars(&digits.back() - 2, &digits.back() + 1, status);
    if (status >= 200) return status;
  }
  return 0;
}

}  // namespace

bool accepts_connection(const Runtime& runtime, const SandboxNetwork& network, const EndpointRule& port) {
  return static_cast<bool>(connect_to_port(runtime, network, port));
}

int front_page_status(const Runtime& runtime, const SandboxNetwork& network, const Policy::Entry& port) {
  const Descriptor socket = connect_to_port(runtime, network, port.rule);
  const std::string request = fmt::format(
      "GET / HTTP/1.1\r\nHost: {0}\r\nX-Forwarded-Host: {0}\r\nX-Forwarded-Proto: https\r\nX-Forwarded-Port: 443\r\n"
      "X-Forwarded-For: {1}\r\nAccept: */*\r\nUser-Agent: Holdfast\r\nConnection: close\r\n\r\n",
      port.browser.hosts.empty() ? "localhost" : port.browser.hosts.front(), kOutsideClient);
  if (!socket || send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request)) return 0;
  std::string received;
  for (const Moment until = steady_now() + kProbeAnswersWithin; received.size() < kProbeHeaderBytesMax;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - steady_now()).count();
    pollfd readable{socket.get(), POLLIN, 0};
    std::array<char, 4096> piece{};
    if (left <= 0 || poll(&readable, 1, static_cast<int>(left)) != 1) return 0;
    const ssize_t size = recv(socket.get(), piece.data(), piece.size(), 0);
    if (size <= 0) return 0;
    received.append(piece.data(), static_cast<std::size_t>(size));
    if (const int status = final_status(received); status != 0) return status;
  }
  return 0;
}

}  // namespace holdfast::workload
