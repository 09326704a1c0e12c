#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// What `hostname` prints in the container.
std::string host_name_of(const sealed::ContainerSpec& container, const std::string& workload);

/// Where the names and published ports of one release lead, without I/O.
class ContainerNames {
 public:
  ContainerNames() = default;
  /// `addresses` has each container's name.
  ContainerNames(std::string workload, sealed::WorkloadSpec spec, std::map<std::string, IpAddress> addresses);

  /// `name` is in lower case.
  std::optional<IpAddress> find(const std::string& name) const;
  /// In the order in which to try. A trial's port has its number as its name.
  std::vector<IpAddress> addresses_of(const std::string& port) const;
  /// The container's /etc/hosts.
  std::string hosts_file(const sealed::ContainerSpec& container) const;

 private:
  void add(const std::string& name, const IpAddress& address);

  std::string workload_;
  sealed::WorkloadSpec spec_;
  std::map<std::string, IpAddress> addresses_;
  std::vector<std::string> names_;  ///< as written, without repetitions
  std::map<std::string, IpAddress> by_dns_name_;
};

}  // namespace holdfast::workload
