#include "workload/filter/host_addresses.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"

namespace holdfast::workload {

IpAddress HostAddresses::free_address(const std::string& name, const std::map<IpAddress, std::string>& taken) const {
  constexpr std::uint32_t kRangeSize = 1U << 17;
  const Hash digest = sha256(name);
  for (std::uint32_t offset = ByteReader(digest.view()).u32();; ++offset) {
    const IpAddress address = IpAddress::from_v4(first_ + offset % kRangeSize);
    if (!taken.contains(address)) return address;
  }
}

void HostAddresses::forget(const IpAddress& address) {
  const auto named = names_.extract(address);
  if (named.empty()) return;
  const auto other = others_.extract(named.mapped());
  if (!other.empty()) by_use_.erase(other.mapped().use);
}

void HostAddresses::set_agreed(const std::set<std::string>& hosts) {
  std::map<IpAddress, std::string> wanted;
  // No name may take the address of a destination that is agreed by its address.
  for (const std::string& host : hosts) {
    if (const auto numeric = IpAddress::parse(host)) wanted.emplace(*numeric, host);
  }
  for (const std::string& host : hosts) {
    if (!IpAddress::parse(host)) wanted.emplace(free_address(host, wanted), host);
  }
  const auto earlier = std::exchange(agreed_, {});
  for (const auto& each : earlier) names_.erase(each.second);
  for (const auto& [address, host] : wanted) {
    forget(address);
    names_.emplace(address, host);
    agreed_.emplace(host, address);
  }
  // Clients cache addresses, and a connection to a removed host should be logged by name.
  for (const auto& each : earlier) address_for(each.first);
}

IpAddress HostAddresses::address_for(const std::string& name) {
  if (const auto agreed = agreed_.find(name); agreed != agreed_.end()) return agreed->second;
  if (const auto known = others_.find(name); known != others_.end()) {
    by_use_.splice(by_use_.end(), by_use_, known->second.use);
    return known->second.address;
  }
  if (others_.size() == kOthersMax) forget(others_.at(by_use_.front()).address);
  const IpAddress address = free_address(name, names_);
  names_.emplace(address, name);
  others_.emplace(name, Other{address, by_use_.insert(by_use_.end(), name)});
  return address;
}

std::optional<std::string> HostAddresses::name_of(const IpAddress& address) const {
  const auto found = names_.find(address);
  return found == names_.end() ? std::nullopt : std::optional(found->second);
}

bool HostAddresses::is_cluster_search(const std::string& name) const {
  const std::string closed = name + ".";
  return name.find('.') == std::string::npos || closed.find(".svc.") != std::string::npos ||
         closed.find(".cluster.local.") != std::string::npos ||
         std::ranges::any_of(agreed_, [&name](const auto& each) { return name.starts_with(each.first + "."); });
}

}  // namespace holdfast::workload
