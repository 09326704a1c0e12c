// What the cluster itself enforces, and the deployer's record of it. The record is a ConfigMap, so that it outlives the
// deployer's machine.
#pragma once

#include <map>
#include <set>
#include <string>

#include "workload/cluster/kubectl.h"
#include "workload/host/http_route.h"
#include "workload/manifests/job_history.h"

namespace holdfast::workload {

/// The trustee's pod that reads and writes claims. Its image and its template label are always admitted, and no release
/// can have either.
inline constexpr const char* kSnapshotPod = "holdfast-snapshot";
inline constexpr const char* kSnapshotImage = "images.holdfast.internal/tar:1";
inline constexpr const char* kNoTemplate = "NONE";

struct AdmissionRecord {
  struct Release {
    std::set<std::string> images, templates;
    bool operator==(const Release&) const = default;
  };
  /// A replaced release stays here until its pods have ended, because it can still be withdrawn. It admits only the
  /// unfinished runs of its CronJobs.
  std::map<std::string, Release> releases;      ///< whose pods may run, by their hashes in hex
  std::string ready;                            ///< the release whose rollout has succeeded, while it is the only one
  std::map<std::string, std::string> services;  ///< cluster IPs, by the name of a published port
  std::string volume_state{};                   ///< as of load(). Only save_volume_state changes it
  std::vector<HttpRoute> routes{};              ///< of the Ingresses
  std::string applied{};  ///< the release whose ordinary objects the cluster has; empty after a restore
  bool is_held = false;   ///< Those objects may be scaled to zero.
  JobHistory history{};
  bool predates_history = false;  ///< An earlier build ran Jobs that `history` does not have yet.
  bool left_claims = false;       ///< Claims remained when the release in force was withdrawn.

  /// Empty in a new cluster. Errors: conflict "workload.cluster" if the cluster is another workload's.
  static Result<AdmissionRecord> load(const Kubectl& kubectl);
  /// Writes the record and the policy that follows from it.
  Result<void> save(const Kubectl& kubectl) const;
  /// An API server loads a changed policy only once a second. False if it has not done so after five.
  bool await_enforced(const Kubectl& kubectl) const;
  /// A digest of what is admitted. The policy names it when it refuses an image.
  std::string revision() const;
  /// The ConfigMap.
  boost::json::value object(const std::string& workload) const;
  bool admits(const std::string& template_label) const;
  /// Selects the pods of no admitted release.
  std::string stray_selector() const;
};

/// Annotates the record, so that save() on another thread leaves the text alone.
Result<void> save_volume_state(const Kubectl& kubectl, const std::string& text);

/// The namespaces with their Pod Security levels, the ValidatingAdmissionPolicy with its binding, and the record.
boost::json::array admission_objects(const std::string& workload, const AdmissionRecord& record);

/// Installs the admission objects, unless the cluster is another workload's.
Result<void> install_admission(const Kubectl& kubectl);

/// The kinds that a deployer deletes, for `kubectl`. PersistentVolumeClaim is never among them.
std::string pruned_kinds();

}  // namespace holdfast::workload
