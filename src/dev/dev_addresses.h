#pragma once

#include <map>
#include <string>
#include <vector>

#include "agreement/plan.h"
#include "base/descriptor.h"
#include "workdir/workdir.h"
#include "workload/client/workload_file.h"
#include "workload/gateway/options.h"

namespace holdfast::dev {

/// True if a server could listen there now.
bool is_port_free(const IpAddress& address, std::uint16_t port);

/// Where the developer reaches an app's ports and databases. Each keeps its address until `dev` ends.
class DevAddresses {
 public:
  struct Layout {
    std::map<std::string, std::string> ports, databases;  ///< URLs, by the port's or the container's name
    std::vector<std::string> run_options;
  };

  /// `publish` has the values of --publish. Errors: invalid "cli.usage", "cli.dev.loopback"; "cli.dev.port".
  static Result<DevAddresses> create(const std::vector<std::string>& publish, const agreement::Workload& declared);

  /// Also writes the HTTPS certificate and the databases' password file into `dir`.
  Result<Layout> assign(const WorkDir& dir, const agreement::Workload& declared, const workload::WorkloadFile& file);

 private:
  /// False if another `dev` has chosen the port. Its gateway may not listen there yet, or may be restarting.
  bool claim(std::uint16_t port);
  workload::ListenAddress choose(const std::string& name, std::uint16_t preferred, std::uint16_t others_from);
  Result<void> assign_databases(const WorkDir& dir, const workload::WorkloadFile& file, Layout& out);

  std::map<std::string, workload::ListenAddress> chosen_;
  std::vector<Descriptor> claims_;
};

}  // namespace holdfast::dev
