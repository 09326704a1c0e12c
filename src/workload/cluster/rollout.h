#pragma once

#include <cstdint>

#include "workload/cluster/kubectl.h"
#include "workload/host/run_limits.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {

enum class Progress : std::uint8_t { done, running, failed };

/// Of a live Deployment, StatefulSet or Job.
Progress progress_of(const boost::json::value& object);
/// The member of `objects` with the kind and name of `like`, or null.
const boost::json::value* find_same_object(const boost::json::array& objects, const boost::json::value& like);
/// Gives each target of an autoscaler its live number of replicas, unless that or its own is zero.
boost::json::array with_scaled_replicas(boost::json::array objects, const boost::json::array& live);

/// Has the API server validate every object, and changes nothing.
Result<void> try_release(const Kubectl& kubectl, const ConfinedRelease& release);
/// Returns the objects as the cluster has them.
Result<boost::json::array> apply_objects(const Kubectl& kubectl, const boost::json::array& objects);
/// Also deletes the pods that would block a StatefulSet's update.
Result<boost::json::array> apply_release(const Kubectl& kubectl, const ConfinedRelease& release);
/// The worst progress among the release's Deployments, StatefulSets and Jobs.
Result<Progress> rollout_progress(const Kubectl& kubectl, const ConfinedRelease& release);

/// Scales what is held to zero, which also pauses its autoscaler. It suspends CronJobs, and leaves Jobs out.
ConfinedRelease limit_release(ConfinedRelease release, const RunLimits& limits);
/// True if no pod runs, or is about to, except those that `limits` allow.
Result<bool> has_stopped(const Kubectl& kubectl, const RunLimits& limits);
Result<std::set<std::string>> existing_claims(const Kubectl& kubectl);
/// Creates the claims that the release's StatefulSets would create.
Result<void> create_claims(const Kubectl& kubectl, const ConfinedRelease& release);

}  // namespace holdfast::workload
