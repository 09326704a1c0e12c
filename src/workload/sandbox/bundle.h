#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sealed/provenance/workload_spec.h"
#include "workload/image/store.h"
#include "workload/sandbox/mounts.h"
#include "workload/sandbox/network.h"
#include "workload/sandbox/substitution.h"

namespace holdfast::workload {

/// What all containers of a workload get.
struct PodSetup {
  std::string name;            ///< the workload's, which is also the host name
  std::string runtime_folder;  ///< in memory, for bundles and secrets
  std::string volumes_folder;
  std::string secrets_folder;
  std::map<std::string, std::string> credentials;  ///< the files of /run/holdfast, by name
  std::map<std::string, std::string> environment;  ///< overrides the container's
  std::string roots_folder{};                      ///< for the changes to writable roots
  bool is_expendable = false;                      ///< Without free memory, the kernel kills its processes first.
};

/// A container that runc can start.
struct Bundle {
  sealed::ContainerSpec spec;
  PrivateTmpfs folder;  ///< Its image and volumes are mounted in it, so it must never be deleted recursively.
  /// 0 or 1. A container's next version takes the other slot, so that it can be checked while this one runs.
  int slot = 0;
  /// The names of the control groups of both slots, which runc creates relative to those of this process.
  std::vector<std::string> cgroups{};
  int stop_signal = 0;
  Hash secrets_digest{};
  std::vector<std::string> tmpfs{};  ///< all its writable paths in memory
  /// Why the container has no user namespace, and therefore no capabilities; empty if it has one.
  std::string no_user_namespace{};
  Substituted substituted{};
  std::string overlay_scratch{};  ///< Unless it is empty, each start gets a new Overlay of the image as its root.
  std::string task_mark{};        ///< in the TaskHistory, if the container runs once
  std::shared_ptr<const SandboxNetwork> network{};  ///< its namespace on the bridge; null in a shared network
};

/// Writes the container's configuration and files. Its volumes must exist. Errors: invalid "workload.command",
/// "workload.user", "workload.image.signal"; not_found "workload.secret.missing"; unavailable "workload.system".
Result<Bundle> write_bundle(const sealed::ContainerSpec& container, const UnpackedImage& image, const PodSetup& pod,
                            const SandboxNetwork& network, int slot);

/// Writes the container's /etc/hosts, also while it runs. Errors: unavailable "workload.system".
Result<void> write_hosts(const Bundle& bundle, std::string_view text);

/// Provides the root for one start. Null if that is the image itself. Errors: those of Overlay.
Result<std::unique_ptr<Overlay>> mount_root(const Bundle& bundle);

}  // namespace holdfast::workload
