#pragma once

#include <memory>

#include "workload/host/http_route.h"
#include "workload/host/run_limits.h"
#include "workload/runner.h"
#include "workload/sandbox/bridge.h"

namespace holdfast::workload {

/// For the trustee's metrics. It does not reach the server.
struct RuntimeHealth {
  std::optional<std::vector<ContainerState>> containers;  ///< with distinct names; nothing if they are unknown
  std::size_t failing_steps = 0;  ///< in the last round of a cluster's deployer or second gateway
};

/// How far the started release is.
enum class Rollout : std::uint8_t {
  earlier_serves,
  awaits_snapshot,  ///< It can begin, and has changed nothing yet.
  applied,
};

/// A release waits at most this long for the snapshot before it.
inline constexpr std::chrono::seconds kReleaseSnapshotWithin{300};

/// What runs a release's containers behind the gateway: runc on this machine, or a Kubernetes cluster.
class Runtime {
 public:
  virtual ~Runtime() = default;
  /// Prepares a release while the staged one runs. It blocks, and may run on another thread than the loop's.
  virtual Result<void> stage(const sealed::WorkloadSpec& spec) = 0;
  /// Stops the containers that must end before the staged release's start is logged. It blocks like stage().
  virtual void stop_replaced() = 0;
  /// True if stop_replaced() would stop a container that may be serving. It blocks like stage().
  virtual bool replaces_running() const { return false; }
  virtual void start_staged() = 0;
  /// Stops what runs on this machine, and blocks until it has ended.
  virtual void stop() = 0;
  virtual std::vector<ContainerState> containers() const = 0;
  /// The status word of a cluster's deployer; otherwise empty.
  virtual std::string_view deployer_status() const { return {}; }
  virtual RuntimeHealth health() const { return {containers()}; }
  /// Why nothing may pass until another machine's deployer has acted; empty if there is no such reason.
  virtual std::string_view awaited_deployer() const = 0;
  /// Also applies to later releases. Once a release has started, it blocks until the held containers have ended.
  virtual Result<void> limit(const RunLimits& limits, const std::stop_token& stop) = 0;
  /// True if the release has started completely.
  virtual bool is_up() const = 0;
  virtual Rollout rollout() const = 0;
  /// Ends a cluster's Rollout::awaits_snapshot for this release. Under runc, limit() does that.
  virtual void permit(const sealed::WorkloadSpec& /*spec*/) {}
  /// True while a task, Job or hook of a release may be changing the data. It blocks.
  virtual bool is_migrating() const = 0;
  /// Runs `work` while all but the spared containers are paused, for at most `longest`. Returns true if they were
  /// paused throughout.
  virtual Result<bool> while_paused(std::chrono::milliseconds /*longest*/, const std::function<Result<void>()>& work,
                                    const std::set<std::string>& /*spared*/ = {}) {
    HF_CHECK(work());
    return false;
  }
  /// Records the outcome of a container that ContainerState::is_undecided. A cluster has none.
  virtual Result<void> decide_task(const std::string& /*container*/, bool /*has_succeeded*/) const { return {}; }
  /// Runs one of the release's commands in a running container, and blocks.
  virtual Result<CommandEnd> execute(const std::string& container, const std::vector<std::string>& words,
                                     const Streams& streams) const = 0;
  /// Blocks. Any thread may call it.
  virtual Result<std::string> read(const OutputRequest& request) const = 0;
  /// Where a published port leads on the inside, in the order in which to try.
  virtual std::vector<IpAddress> addresses_of(const std::string& port) const = 0;
  /// The address of the container with this name, in lower case. A cluster has its own DNS.
  virtual std::optional<IpAddress> find_container(const std::string& /*name*/) const { return std::nullopt; }
  /// The routes of the release's Ingresses. Without any, an HTTPS port leads to addresses_of().
  virtual std::vector<HttpRoute> routes() const { return {}; }
};

/// Both borrow their arguments.
Result<std::unique_ptr<Runtime>> open_runc_runtime(const Launch& launch, const SandboxNetwork& network,
                                                   PodEvents events, Bridge::OnAdded on_network = {});
Result<std::unique_ptr<Runtime>> open_cluster_runtime(const ClusterSetup& setup);

}  // namespace holdfast::workload
