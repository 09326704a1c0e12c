#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/tls_credentials.h"
#include "workload/filter/address_guard.h"
#include "workload/https/certificates.h"

namespace holdfast::workload {

/// The name under which a workload reaches the vault, on port 443.
using holdfast::kVaultHost;

struct VaultAccess {
  std::string host;  ///< of the Holdfast server
  std::uint16_t port = 0;
  CredentialSource credentials;  ///< the gateway's; never returns null
  /// In PEM: what the gateway shows to the workload, and the authority of the workload's certificate.
  std::string inside_certificate, inside_key, inside_authority;
};

struct ListenAddress {
  IpAddress address;
  std::uint16_t port = 0;
};

/// What `holdfast dev` gets beyond the agreement. It is empty everywhere else. The gateway's loop calls the functions.
struct DevAccess {
  /// Leads from `local_port` on the machine's 127.0.0.1 to a container.
  struct Forward {
    std::string host;
    std::uint16_t port = 0, local_port = 0;
  };
  struct Status {
    std::string release, unstartable;  ///< in hex: the started release, and a newer one that cannot start
    std::uint64_t agreement = 0;
    std::string awaited{};  ///< why the app is not ready; empty if it is
    bool operator==(const Status&) const = default;
  };
  std::vector<Forward> forwards;
  /// Also gets what browsers block, and the targets of refused redirects, as "origin SCHEME://AUTHORITY at PORT".
  std::function<void(const std::string& attempt)> on_blocked;
  std::function<void(const Status&)> on_status;
};

/// The trustee's settings for one machine. Except for `dev`, none opens anything that the agreement does not.
struct GatewayOptions {
  AddressGuard guard;
  std::map<std::string, IpAddress> fixed_addresses;  ///< by host name; used instead of the system's resolver
  std::map<std::string, ListenAddress> listen;       ///< by published port; default: its number on 127.0.0.1
  std::optional<VaultAccess> vault;
  std::vector<CertificateFiles> certificates;  ///< of HTTPS ports
  std::string nginx_folder;                    ///< where the gateway mounts a private file system in memory
  /// True: every name resolves inside the sandbox, so that the attempts show ports too. Nothing is forwarded.
  bool resolves_all_names = false;
  DevAccess dev;
  /// Gets messages for the trustee. They contain nothing that the workload chose.
  std::function<void(const std::string&)> notify = [](const std::string&) {};
};

}  // namespace holdfast::workload
