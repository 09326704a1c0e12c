// Looks into a running cluster. The results can contain the workload's text, so only a logged read may return them.
#pragma once

#include "workload/cluster/admission.h"
#include "workload/host/output_request.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {

/// A pod's log; without a pod, the status of all pods and the recent events.
Result<std::string> read_cluster_output(const Kubectl& kubectl, const OutputRequest& request);

/// Has each node and a pod on it send the token to the listener, by TCP and by UDP. Returns a line for each canary that
/// did not run.
Result<std::string> run_canaries(const Kubectl& kubectl, const Canary& canary);

/// A line for each difference between the cluster and the release in force, which is null if it is not applied.
Result<std::string> find_drift(const Kubectl& kubectl, const AdmissionRecord& record, const ConfinedRelease* release);

}  // namespace holdfast::workload
