#pragma once

#include <map>
#include <string>
#include <vector>

#include "sealed/provenance/workload_spec.h"
#include "workload/image/store.h"

namespace holdfast::workload {

/// What all containers of a workload get.
struct PodSetup {
  std::string name;            ///< the workload's, which is also the host name
  std::string runtime_folder;  ///< in memory, for bundles and secrets
  std::string volumes_folder;
  std::string secrets_folder;
  std::vector<std::string> local_names;            ///< resolve to 127.0.0.1
  std::map<std::string, std::string> credentials;  ///< the files of /run/holdfast, by name
  std::map<std::string, std::string> environment;  ///< overrides the container's
};

/// A container that runc can start.
struct Bundle {
  std::string name;
  std::string folder;
  int stop_signal = 0;
  std::string cgroup;  ///< the name of its control groups, which runc creates relative to those of this process
};

/// Writes the container's configuration and files, and creates its volumes. Errors: invalid "workload.command",
/// "workload.user"; not_found "workload.secret.missing"; unavailable "workload.system".
Result<Bundle> write_bundle(const sealed::ContainerSpec& container, const UnpackedImage& image, const PodSetup& pod);

}  // namespace holdfast::workload
