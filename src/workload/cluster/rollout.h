#pragma once

#include <cstdint>

#include "workload/cluster/kubectl.h"
#include "workload/host/run_limits.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {

enum class Progress : std::uint8_t { done, running, failed };

/// Has the API server validate every object, and changes nothing.
Result<void> try_release(const Kubectl& kubectl, const ConfinedRelease& release);
/// Returns the objects as the cluster has them. A Job runs again if it has changed or failed.
Result<boost::json::array> apply_release(const Kubectl& kubectl, const ConfinedRelease& release);
/// The worst progress among the release's Deployments, StatefulSets and Jobs.
Result<Progress> rollout_progress(const Kubectl& kubectl, const ConfinedRelease& release);

/// Scales what is held to zero, which also pauses its autoscaler. It suspends CronJobs, and leaves Jobs out.
ConfinedRelease limit_release(ConfinedRelease release, const RunLimits& limits);
/// True if no pod runs, or is about to, except those that `limits` allow.
Result<bool> has_stopped(const Kubectl& kubectl, const RunLimits& limits);
/// The template labels of the Jobs that have succeeded.
Result<std::set<std::string>> completed_jobs(const Kubectl& kubectl);
Result<std::set<std::string>> existing_claims(const Kubectl& kubectl);
/// Creates the claims that the release's StatefulSets would create.
Result<void> create_claims(const Kubectl& kubectl, const ConfinedRelease& release);

}  // namespace holdfast::workload
