// What the cluster itself enforces, and the deployer's record of it. The record is a ConfigMap, so that it outlives the
// deployer's machine.
#pragma once

#include <map>
#include <set>
#include <string>

#include "workload/cluster/kubectl.h"

namespace holdfast::workload {

/// The namespaces with their Pod Security levels, and the ValidatingAdmissionPolicy with its binding.
boost::json::array admission_objects(const std::string& workload);

struct AdmissionRecord {
  struct Release {
    std::set<std::string> images, templates;
  };
  /// A replaced release stays here with empty sets until its pods have ended, because it can still be withdrawn.
  std::map<std::string, Release> releases;      ///< whose pods may run, by their hashes in hex
  std::string ready;                            ///< the release whose rollout has succeeded, while it is the only one
  std::map<std::string, std::string> services;  ///< cluster IPs, by the name of a published port

  /// Empty in a new cluster. Errors: conflict "workload.cluster" if the cluster is another workload's.
  static Result<AdmissionRecord> load(const Kubectl& kubectl);
  /// The ConfigMap, which is also the policy's parameter.
  boost::json::value object(const std::string& workload) const;
  /// Selects the pods of no admitted release.
  std::string stray_selector() const;
};

/// Installs the admission objects, unless the cluster is another workload's.
Result<void> install_admission(const Kubectl& kubectl);

/// The kinds that a deployer deletes, for `kubectl`. PersistentVolumeClaim is never among them.
std::string pruned_kinds();

}  // namespace holdfast::workload
