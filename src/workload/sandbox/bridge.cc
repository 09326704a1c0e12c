#include "workload/sandbox/bridge.h"

#include <algorithm>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

// One release can run and another be staged, while a third is prepared.
static_assert(3 * sealed::kContainersMax <= kLastBridgeHost - kFirstBridgeHost);

Result<SandboxNetwork> Bridge::create_namespace() {
  if (!exists_) HF_CHECK(sandbox_.add_bridge());
  exists_ = true;
  return sandbox_.create_on_bridge(kFirstBridgeHost + static_cast<unsigned>(members_.size()));
}

Result<std::shared_ptr<const SandboxNetwork>> Bridge::namespace_for(const std::string& container) {
  auto found = std::ranges::find(members_, container, &Member::container);
  if (found == members_.end())
    found = std::ranges::find_if(members_, [](const Member& each) { return each.network.use_count() == 1; });
  if (found != members_.end()) {
    found->container = container;
    return found->network;
  }
  Result<SandboxNetwork> created = create_namespace();
  if (!created) created.error().what += ". 'network: bridge' needs the kernel modules bridge and veth";
  HF_TRY(SandboxNetwork network, std::move(created));
  if (on_added_) HF_CHECK(on_added_(network));
  members_.push_back({container, std::make_shared<const SandboxNetwork>(std::move(network))});
  return members_.back().network;
}

}  // namespace holdfast::workload
