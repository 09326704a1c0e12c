// The claims of a release, and what its `volumes` say about them.
#pragma once

#include "workload/manifests/release.h"

namespace holdfast::workload {

/// The PersistentVolumeClaims among `objects`, and those that their StatefulSets create, by name.
std::map<std::string, boost::json::value> claims_of(const boost::json::array& objects);

struct ContainerPath {
  std::string object;     ///< KIND/NAME
  std::string container;  ///< empty: the pod's default one
};
ContainerPath parse_container_path(const std::string& text);

/// Checks that the volumes name claims and containers of `objects`. Errors: invalid "workload.manifest".
Result<void> check_saved_claims(const boost::json::array& objects, const std::vector<sealed::VolumeSpec>& volumes);

}  // namespace holdfast::workload
