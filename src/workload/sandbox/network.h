#pragma once

#include <cstdint>

#include "base/process.h"

namespace holdfast::workload {

/// Where the sandbox's traffic arrives, on its own 127.0.0.1 and ::1. The ports are above the ephemeral range.
inline constexpr std::uint16_t kCatchAllPort = 65001, kResolverPort = 65002, kUdpSinkPort = 65003;

/// A network namespace whose only interface is loopback, so no packet can leave it. All TCP and UDP for other addresses
/// than 127.0.0.1 and ::1 is redirected to the ports above. The namespace has no name and ends with its last user.
class SandboxNetwork {
 public:
  /// Errors: unavailable "workload.system", "workload.tool.missing", "workload.tool.failed".
  static Result<SandboxNetwork> create();
  /// Guards a network instead, through the trustee's namespace `name`, whose one interface is on that network. Nothing
  /// can be forwarded from there, whether or not a gateway runs. Errors: as create(); invalid "workload.network".
  static Result<SandboxNetwork> attach(const std::string& name);
  bool is_attached() const { return is_attached_; }

  int descriptor() const { return inside_.get(); }
  bool has_ipv6() const { return has_ipv6_; }
  /// A non-blocking socket inside the namespace; invalid on failure, with errno set.
  Descriptor open_socket(int family, int type) const;
  /// Mounts a read-only sysfs with the namespace's interfaces at the new folder `target`. A container's user namespace
  /// does not own this namespace, so runc cannot. Errors: unavailable "workload.system".
  Result<void> mount_sysfs(const std::string& target) const;

 private:
  SandboxNetwork() = default;
  Result<void> configure();
  Result<void> install_rules(std::string rules) const;
  void leave() const;

  Descriptor outside_, inside_;
  bool has_ipv6_ = false, is_attached_ = false;
};

}  // namespace holdfast::workload
