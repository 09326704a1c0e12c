// What a successor knows about the service that it must bring up, and about its own machine.
#pragma once

#include <functional>
#include <map>

#include "agreement/plan.h"
#include "sealed/provenance/workload_spec.h"
#include "workdir/client.h"
#include "workdir/config/config.h"
#include "workload/https/certificates.h"

namespace holdfast::succession {

/// How people sign in at the old trustee.
struct OldConsole {
  std::string url;     ///< empty: it has no console
  std::string openid;  ///< the issuer's name for people; empty: none
};

struct Site {
  agreement::PlanPtr plan;  ///< names the successor
  server::Config config;
  std::string dir;      ///< the working directory
  std::string address;  ///< of the successor's server; empty if it is unknown
  bool is_recovery = false;
  std::optional<OldConsole> old_console;  ///< none: the old server could not be asked

  // These two are by workload, and are empty until the store is copied.
  std::map<std::string, sealed::WorkloadSpec> releases;
  std::map<std::string, std::uint64_t> snapshot_bytes;

  // The options of the successor's gateways.
  std::string state;
  std::vector<workload::CertificateFiles> certificates;
  std::map<std::string, server::Endpoint> published;  ///< by the port's name
  std::vector<std::string> other_options;

  bool has_units = false;  ///< The package's systemd units run this working directory.
  std::function<bool(std::string_view name)> has_program;

  /// Those that the trustee has named, or else where the gateway's unit is to look.
  std::vector<workload::CertificateFiles> certificates_of(const agreement::Workload& workload) const;
  std::string folder_of(const agreement::Workload& workload) const { return state + "/workloads/" + workload.name; }
};

std::optional<OldConsole> ask_old_console(const ClientOptions& predecessor);

/// Where each port of the workload is to listen. A port that is absent stays on loopback until the trustee decides.
std::map<std::string, server::Endpoint> port_addresses(const Site& site, const agreement::Workload& workload);
std::vector<std::string> https_hosts(const agreement::Workload& workload);
/// Unlike authority_of, it keeps "0.0.0.0".
std::string listen_text(const server::Endpoint& endpoint);

}  // namespace holdfast::succession
