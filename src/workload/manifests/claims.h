// The claims of a release, and what its `volumes` say about them.
#pragma once

#include "workload/manifests/release.h"

namespace holdfast::workload {

/// The PersistentVolumeClaims among `objects`, and those that their StatefulSets create, by name.
std::map<std::string, boost::json::value> claims_of(const boost::json::array& objects);
/// The claims that the objects' pods name under `volumes`, including those that the trustee creates.
std::set<std::string> mounted_claims(const boost::json::array& objects);
/// The names from both functions above. A release's `volumes` can list these.
std::set<std::string> claim_names(const boost::json::array& objects);
/// The container of a Deployment or StatefulSet that mounts the claim, as KIND/NAME/CONTAINER.
/// Errors: invalid "workload.manifest" unless there is exactly one.
Result<std::string> container_of_claim(const boost::json::array& objects, const std::string& claim);

struct ContainerPath {
  std::string object;     ///< KIND/NAME
  std::string container;  ///< empty: the pod's default one
};
ContainerPath parse_container_path(const std::string& text);

/// Checks that the volumes name claims and containers of `objects`. Errors: invalid "workload.manifest".
Result<void> check_saved_claims(const boost::json::array& objects, const std::vector<sealed::VolumeSpec>& volumes);

}  // namespace holdfast::workload
