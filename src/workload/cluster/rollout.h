#pragma once

#include <cstdint>

#include "workload/cluster/kubectl.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {

enum class Progress : std::uint8_t { done, running, failed };

/// Has the API server validate every object, and changes nothing.
Result<void> try_release(const Kubectl& kubectl, const ConfinedRelease& release);
/// Returns the objects as the cluster has them. A Job runs again if it has changed or failed.
Result<boost::json::array> apply_release(const Kubectl& kubectl, const ConfinedRelease& release);
/// The worst progress among the release's Deployments, StatefulSets and Jobs.
Result<Progress> rollout_progress(const Kubectl& kubectl, const ConfinedRelease& release);

}  // namespace holdfast::workload
