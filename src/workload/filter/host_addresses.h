#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/address.h"

namespace holdfast::workload {

/// 198.18.0.0/15, which is not routed on the Internet (RFC 6890, 2.2.2).
inline constexpr std::uint32_t kFirstClusterAddress = 0xc6120000;
/// 22.76.0.0/15. Apps refuse to call any special range. No route leaves a sandbox, so it can borrow a public one.
inline constexpr std::uint32_t kFirstSandboxAddress = 0x164c0000;

/// Makes up an address for each outside host, so that a connection shows which name the workload meant.
class HostAddresses {
 public:
  /// Beyond this many names that are not agreed, the one whose last lookup is oldest is forgotten.
  static constexpr std::size_t kOthersMax = 16384;

  explicit HostAddresses(std::uint32_t first) : first_(first) {}

  /// Their addresses depend only on `hosts`, because a pod may use one that another gateway gave it.
  void set_agreed(const std::set<std::string>& hosts);
  bool is_agreed(const std::string& name) const { return agreed_.contains(name); }
  IpAddress address_for(const std::string& name);
  std::optional<std::string> name_of(const IpAddress& address) const;
  /// True for a Service's name, and for an agreed host with a search domain appended. A pod's resolver tries such
  /// names first, and an answer would hide the real address.
  bool is_cluster_search(const std::string& name) const;

 private:
  struct Other {
    IpAddress address;
    std::list<std::string>::iterator use;
  };
  IpAddress free_address(const std::string& name, const std::map<IpAddress, std::string>& taken) const;
  void forget(const IpAddress& address);

  std::uint32_t first_;
  std::map<std::string, IpAddress> agreed_;
  std::map<std::string, Other> others_;
  std::list<std::string> by_use_;           ///< the names of others_, oldest first
  std::map<IpAddress, std::string> names_;  ///< of both
};

}  // namespace holdfast::workload
