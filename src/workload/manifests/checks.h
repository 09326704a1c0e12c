// What a release may contain. `workload submit`, the server and the deployer all apply these checks.
#pragma once

#include <string>
#include <vector>

#include "workload/manifests/release.h"

namespace holdfast::workload {

inline constexpr std::string_view kAllowedVolumes =
    "configMap downwardAPI emptyDir persistentVolumeClaim projected secret";

/// `origins` has the file and line of the first objects. Errors: invalid "workload.manifest", with a line for
/// each violation.
Result<void> check_release(const ClusterRelease& release, const std::string& workload,
                           const std::vector<std::string>& origins = {});

/// True for a name that Kubernetes accepts for most kinds. It is also safe as a file name and as an argument.
bool is_object_name(std::string_view name);

}  // namespace holdfast::workload
