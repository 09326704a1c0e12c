#include "workload/gateway/resolve.h"

#include <ifaddrs.h>
#include <netdb.h>

namespace holdfast::workload {

std::vector<IpAddress> resolve_host(const std::string& host) {
  if (const auto numeric = IpAddress::parse(host)) return {*numeric};
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) return {};
  std::vector<IpAddress> out;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    if (const auto address = IpAddress::from(*each->ai_addr)) out.push_back(*address);
  }
  freeaddrinfo(first);
  return out;
}

Async<std::vector<IpAddress>> resolve_on(asio::thread_pool& pool, const std::string& host) {
  const auto resolve = [&host] { return resolve_host(host); };
  if (IpAddress::parse(host)) co_return resolve();
  co_return co_await run_blocking(pool, resolve);
}

std::vector<IpAddress> interface_addresses() {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return {};
  std::vector<IpAddress> out;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    const auto address = each->ifa_addr ? IpAddress::from(*each->ifa_addr) : std::nullopt;
    if (address) out.push_back(*address);
  }
  freeifaddrs(first);
  return out;
}

}  // namespace holdfast::workload
