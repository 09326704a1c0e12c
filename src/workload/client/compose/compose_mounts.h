// Turns a Compose project's mounts into volumes, signed files and secrets. It only reads the host's files.
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

struct HostMount {
  std::set<std::string> services, targets;
  bool is_writable = false;
};

inline bool is_engine_socket(std::string_view path) {
  return path.ends_with("docker.sock") || path.ends_with("podman.sock");
}

/// The sources of bind mounts and configs, without the system's paths and the project's own folder.
std::map<std::string, HostMount> host_mounts(const ComposeProject& project);
/// The name of the volume or secret that replaces a path of the host.
std::string name_of_host_path(const std::string& path, const ComposeProject& project);
/// "./nginx.conf" for a path in the project's folder.
std::string shown_host_path(const std::string& path, const ComposeProject& project);

/// Adds the mounts to the containers of `release`.
void translate_mounts(const ComposeProject& project, const ComposeChoices& choices, ComposeRelease& release);

}  // namespace holdfast::workload
