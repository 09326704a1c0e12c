// Writes nginx's configuration for one HTTPS port, without I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agreement/checks/browser_policy.h"
#include "workload/host/http_route.h"
#include "workload/https/certificates.h"

namespace holdfast::workload {

/// The files that the configuration names, in the folder that nginx sees at kExposedFolder.
namespace nginx_file {
inline constexpr const char* kWritable = "/run";
inline constexpr const char* kListener = "/run/https.sock";
inline constexpr const char* kPid = "/run/nginx.pid";
/// nginx turns to the gateway's socket if the app does not listen.
inline constexpr const char* kFallback = "/fallback.sock";
/// The nginx of a staff port asks the gateway here about each cookie and link.
inline constexpr const char* kStaffGate = "/staff.sock";
/// A pipe to the gateway, with a line for each refusal and alert.
inline constexpr const char* kEvents = "/events";
/// Another pipe, with a line for each response: its status, and the start of its request, which must not be kept.
inline constexpr const char* kResponses = "/responses";
/// While this file exists, each response ends its connection.
inline constexpr const char* kDraining = "/draining";
inline constexpr const char* kHolding = "/holding";
/// It has one file for each host, under the host's name.
inline constexpr const char* kCertificates = "/certificates/";
}  // namespace nginx_file

struct HttpsSite {
  agreement::BrowserPolicy browser;
  CertificateOfHost certificates;  ///< Only these hosts are served.
  std::vector<HttpRoute> routes;
  std::optional<IpAddress> address;  ///< of the app, for hosts without routes
  std::uint16_t port = 0;
  std::int64_t program = 0;  ///< changes when nginx's package is updated
  /// Only for `holdfast dev`: kEvents gets "origin SCHEME://AUTHORITY" for each request that a browser blocks, and for
  /// each refused redirect.
  bool reports_origins = false;
  bool operator==(const HttpsSite&) const = default;
};

/// The routes that apply to `host`, in the order of Kubernetes: the first one that matches a path is used.
std::vector<HttpRoute> routes_of_host(const std::vector<HttpRoute>& routes, const std::string& host);

enum class NginxRefusal : std::uint8_t { redirect, connection };
/// What a line of nginx_file::kEvents reports. The line may contain a URL, so it must not be kept or shown.
std::optional<NginxRefusal> parse_nginx_event(std::string_view line);

/// For nginx 1.22 and later. `descriptors_max` is each process's limit on open files.
/// Errors: invalid "workload.https.site".
Result<std::string> nginx_config(const HttpsSite& site, unsigned workers, std::uint64_t descriptors_max = 1024);

}  // namespace holdfast::workload
