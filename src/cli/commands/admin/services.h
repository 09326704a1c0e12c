// The package's units on the trustee's machine. What they need is in the working directory, so a backup has it.
#pragma once

#include <string>
#include <vector>

#include "cli/frame/setup.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

/// True if the package's units run this working directory.
bool has_units(const WorkDir& dir);

/// The server, and the renewal of its public certificates. It reads the directory's files when it is called.
void add_server_services(Setup& setup, const WorkDir& dir, bool has_changed = false);
/// The timer for the public certificates.
void add_certificates_service(Setup& setup, const WorkDir& dir);
/// The gateway of each workload that has run from this directory.
void add_workload_services(Setup& setup, const WorkDir& dir);
void add_gateway_packages(Setup& setup, bool serves_https);
/// One gateway, with its programs. `options` are those of `workload run`, quoted for a shell.
void add_gateway_service(Setup& setup, const WorkDir& dir, const std::string& workload, const std::string& options,
                         bool has_changed = false);
/// The same with the options that it had. The server's user can change those, so any that name a file or a program
/// outside `tls/` are left to the trustee.
void add_saved_gateway_service(Setup& setup, const WorkDir& dir, const std::string& workload, bool has_changed = false);
bool are_safe_for_root(const std::string& options, const std::string& dir);
/// The workloads that add_gateway_service has set up.
std::vector<std::string> saved_gateways(const WorkDir& dir);
/// Those of the last add_gateway_service. Empty if there are none.
std::string gateway_service_options(const WorkDir& dir, const std::string& workload);

inline std::string gateway_unit(const std::string& workload) { return "holdfast-workload@" + workload + ".service"; }
inline constexpr const char* kGatewaySettings = "/etc/holdfast/workloads";
inline constexpr const char* kCertificatesUnit = "holdfast-certificates";

}  // namespace holdfast::cli
