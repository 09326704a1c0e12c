// Runs the deployer on a thread of its own, so that a slow cluster delays neither traffic nor a suspension.
#include <condition_variable>
#include <thread>

#include "base/pause.h"
#include "workload/cluster/deployer.h"
#include "workload/cluster/inspect.h"
#include "workload/cluster/jobs.h"
#include "workload/cluster/rollout.h"
#include "workload/instance_metrics.h"
#include "workload/manifests/claims.h"
#include "workload/runtime.h"
#include "workload/snapshots/agent.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::minutes kPodsStopWithin{10};
constexpr std::chrono::milliseconds kPodsCheckEvery{500};
constexpr std::chrono::seconds kContainersListEvery{30};
constexpr std::chrono::seconds kStepEndsWithin{2};
constexpr int kDriftTriesMax = 3;

class ClusterRuntime final : public Runtime {
 public:
  explicit ClusterRuntime(const ClusterSetup& setup) : setup_(setup), deployer_(setup) {}

  Result<void> open() {
    HF_CHECK(deployer_.recover());
    record_ = deployer_.record();
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
    if (setup_.deploys)
      container_watcher_ = std::jthread([this](const std::stop_token& stop) { watch_containers(stop); });
    return {};
  }

  Result<void> stage(const sealed::WorkloadSpec& spec) override {
    const std::lock_guard lock(mutex_);
    staged_ = spec;
    status_ = "pending";
    return {};
  }

  void stop_replaced() override {}  // A rollout replaces pods while they serve.

  void start_staged() override {
    const std::lock_guard lock(mutex_);
    started_ = staged_;
    changed_.notify_all();
  }

  void stop() override { thread_ = {}; }

  std::vector<ContainerState> containers() const override { return {}; }

  std::string_view deployer_status() const override {
    const std::lock_guard lock(mutex_);
    return setup_.deploys ? status_ : "";
  }

  RuntimeHealth health() const override {
    const std::lock_guard lock(mutex_);
    return {containers_, failing_steps_ + (is_listing_failing_ ? 1 : 0)};
  }

  std::string_view awaited_deployer() const override {
    const std::lock_guard lock(mutex_);
    // The gateway cannot tell that release's pods from the others.
    if (awaits_removal_) return kClosedForWithdrawal;
    const Result<VolumeState> volumes = VolumeState::parse(record_.volume_state);
    return !volumes || volumes->is_restoring() ? kClosedForRestore : "";
  }

  Result<void> limit(const RunLimits& limits, const std::stop_token& stop) override {
    std::unique_lock lock(mutex_);
    if (std::exchange(limits_, limits) != limits) {
      applied_ = nullptr;
      status_ = "pending";
    }
    changed_.notify_all();
    if (!started_.cluster || !limits.is_held) return {};
    // A restore also waits for its images, however long their import takes.
    if (limits.is_restoring) changed_.wait(lock, stop, [this] { return applied_ != nullptr; });
    lock.unlock();
    for (const Moment until = steady_now() + kPodsStopWithin; steady_now() < until;) {
      if (applied() && has_stopped(setup_.kubectl, limits).value_or(false)) return {};
      HF_CHECK(sleep_unless_stopped(stop, kPodsCheckEvery));
    }
    return fail(Code::unavailable, "workload.cluster", setup_.kubectl.workload,
                "the pods did not stop within ten minutes; look for an unfinished rollout or Job");
  }

  bool is_up() const override {
    std::unique_lock lock(mutex_);
    if (!limits_.is_held) return status_ == "ready";
    lock.unlock();
    const auto release = applied();
    return release && rollout_progress(setup_.kubectl, *release) == Progress::done;
  }

  Rollout rollout() const override {
    const std::lock_guard lock(mutex_);
    if (record_.applied == to_hex(started_.hash(setup_.kubectl.workload).view())) return Rollout::applied;
    return waiting_ == started_ ? Rollout::awaits_snapshot : Rollout::earlier_serves;
  }

  void permit(const sealed::WorkloadSpec& spec) override {
    const std::lock_guard lock(mutex_);
    permitted_ = spec;
    changed_.notify_all();
  }

  bool is_migrating() const override {
    if (deployer_status() == "rolling-out") return true;
    const auto jobs = released_jobs(setup_.kubectl);
    return !jobs || std::ranges::count(*jobs, Progress::running, progress_of) > 0;
  }

  Result<CommandEnd> execute(const std::string& container, const std::vector<std::string>& words,
                             const Streams& streams) const override {
    const ContainerPath path = parse_container_path(container);
    return setup_.kubectl.execute(path.object, path.container, words, streams);
  }

  Result<std::string> read(const OutputRequest& request) const override {
    if (!request.canary) return read_cluster_output(setup_.kubectl, request);
    HF_TRY(const std::string unfinished, run_canaries(setup_.kubectl, *request.canary));
    for (int tries = 1;; ++tries) {
      std::unique_lock lock(mutex_);
      const AdmissionRecord record = record_;
      const auto applied = applied_;
      lock.unlock();
      HF_TRY(const std::string drift, find_drift(setup_.kubectl, record, applied.get()));
      lock.lock();
      // The deployer's own change to the record is no drift, and shows here only when its step has ended.
      const auto has_advanced = [&] { return record_.releases != record.releases; };
      if (drift.empty() || tries == kDriftTriesMax || !changed_.wait_for(lock, kStepEndsWithin, has_advanced))
        return unfinished + drift;
    }
  }

  std::vector<IpAddress> addresses_of(const std::string& port) const override {
    const std::lock_guard lock(mutex_);
    const auto found = record_.services.find(port);
    const auto address = found == record_.services.end() ? std::nullopt : IpAddress::parse(found->second);
    return address ? std::vector{*address} : std::vector<IpAddress>();
  }

  std::vector<HttpRoute> routes() const override {
    const std::lock_guard lock(mutex_);
    return record_.routes;
  }

 private:
  std::shared_ptr<const ConfinedRelease> applied() const {
    const std::lock_guard lock(mutex_);
    return applied_;
  }

  /// A pod can begin to crash long after its rollout, when the deployer has nothing to ask the cluster.
  void watch_containers(const std::stop_token& stop) {
    while (holdfast::pause_for(kContainersListEvery, stop)) {
      const auto pods = setup_.kubectl.objects({"get", "pods"});
      auto containers = pods ? std::optional(containers_of_pods(*pods)) : std::nullopt;
      const std::lock_guard lock(mutex_);
      is_listing_failing_ = !pods;
      containers_ = std::move(containers);
    }
  }

  void run(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, stop, [this] { return started_.cluster.has_value(); });
    for (Moment waiting_since; !stop.stop_requested();) {
      const sealed::WorkloadSpec spec = started_;
      const RunLimits limits = limits_;
      if (waiting_ != spec || limits.is_held) waiting_since = steady_now();
      if (steady_now() > waiting_since + kReleaseSnapshotWithin + kStepEndsWithin) permitted_ = spec;
      const bool may_change = permitted_ == spec;
      lock.unlock();
      const std::chrono::seconds pause = deployer_.step(spec, limits, may_change);
      lock.lock();
      waiting_ = deployer_.awaits_snapshot() ? spec : sealed::WorkloadSpec();
      record_ = deployer_.record();
      awaits_removal_ = deployer_.awaits_removal();
      failing_steps_ = deployer_.failing_steps();
      if (limits != limits_) continue;
      applied_ = deployer_.applied();
      changed_.notify_all();
      if (spec == staged_) status_ = deployer_.status();
      changed_.wait_for(lock, stop, pause, [&] {
        return started_ != spec || limits_ != limits || (waiting_ == spec && permitted_ == spec);
      });
    }
  }

  const ClusterSetup& setup_;
  Deployer deployer_;         ///< Only `thread_` uses it.
  mutable std::mutex mutex_;  ///< guards the members from here to `thread_`
  mutable std::condition_variable_any changed_;
  sealed::WorkloadSpec staged_, started_, waiting_, permitted_;
  RunLimits limits_;
  std::string_view status_ = "pending";
  AdmissionRecord record_;
  bool awaits_removal_ = false;
  std::shared_ptr<const ConfinedRelease> applied_;
  std::optional<std::vector<ContainerState>> containers_;
  std::size_t failing_steps_ = 0;
  bool is_listing_failing_ = false;
  std::jthread thread_, container_watcher_;
};

}  // namespace

Result<std::unique_ptr<Runtime>> open_cluster_runtime(const ClusterSetup& setup) {
  auto out = std::make_unique<ClusterRuntime>(setup);
  HF_CHECK(out->open());
  return out;
}

}  // namespace holdfast::workload
