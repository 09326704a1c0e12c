#pragma once

#include <cstdint>

#include "base/address.h"
#include "base/process.h"

namespace holdfast::workload {

/// Where the sandbox's traffic arrives, on its own 127.0.0.1 and ::1. The ports are above the ephemeral range.
inline constexpr std::uint16_t kCatchAllPort = 65001, kResolverPort = 65002, kUdpSinkPort = 65003;

/// Where the clients of a plain port seem to come from. Both are reserved for documentation (RFC 5737 and 3849).
inline constexpr const char* kOutsideClient = "192.0.2.1";
inline constexpr const char* kOutsideClientV6 = "2001:db8::1";
/// The last byte of a container's address on the bridge.
inline constexpr unsigned kFirstBridgeHost = 2, kLastBridgeHost = 254;

/// True for the name of a reverse lookup of those addresses.
bool is_reverse_name_inside(std::string_view name);

/// A network namespace without an interface that leads out of the sandbox, so no packet can leave it. All TCP and UDP
/// for other addresses than 127.0.0.1, ::1 and those of containers is redirected to the ports above. The namespace has
/// no name and ends with its last user.
class SandboxNetwork {
 public:
  /// Errors: unavailable "workload.system", "workload.tool.missing", "workload.tool.failed".
  static Result<SandboxNetwork> create();
  /// Guards a network instead, through the trustee's namespace `name`, whose one interface is on that network. Nothing
  /// can be forwarded from there, whether or not a gateway runs. Errors: as create(); invalid "workload.network".
  static Result<SandboxNetwork> attach(const std::string& name);
  bool is_attached() const { return is_attached_; }

  /// Errors of both: as create().
  Result<void> add_bridge() const;
  /// A new namespace whose interface is on this one's bridge.
  Result<SandboxNetwork> create_on_bridge(unsigned host) const;
  /// Where the sandbox reaches the containers of this namespace.
  IpAddress address() const { return address_; }
  /// Keeps outgoing connections from taking a port while its server restarts.
  void reserve_port(std::uint16_t port) const;

  int descriptor() const { return inside_.get(); }
  bool has_ipv6() const { return has_ipv6_; }
  /// A non-blocking socket inside the namespace; invalid on failure, with errno set.
  Descriptor open_socket(int family, int type) const;
  /// Mounts a read-only sysfs with the namespace's interfaces at the new folder `target`. A container's user namespace
  /// does not own this namespace, so runc cannot. Errors: unavailable "workload.system".
  Result<void> mount_sysfs(const std::string& target) const;

 private:
  SandboxNetwork() = default;
  static Result<SandboxNetwork> create_empty();
  Result<void> run_ip(const std::string& script, const char* family = "-4") const;
  Result<void> install_rules(std::string rules) const;
  void leave() const;

  Descriptor outside_, inside_;
  IpAddress address_ = IpAddress::from_v4(0x7f000001);
  bool has_ipv6_ = false, is_attached_ = false;
};

}  // namespace holdfast::workload
