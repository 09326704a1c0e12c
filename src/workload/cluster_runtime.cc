// Runs the deployer on a thread of its own, so that a slow cluster delays neither traffic nor a suspension.
#include <condition_variable>
#include <thread>

#include "workload/cluster/deployer.h"
#include "workload/cluster/inspect.h"
#include "workload/runtime.h"

namespace holdfast::workload {
namespace {

class ClusterRuntime final : public Runtime {
 public:
  explicit ClusterRuntime(const ClusterSetup& setup) : setup_(setup), deployer_(setup) {}

  Result<void> open() {
    HF_CHECK(deployer_.recover());
    record_ = deployer_.record();
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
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

  InstanceState state() const override {
    const std::lock_guard lock(mutex_);
    return {{}, setup_.deploys ? status_ : ""};
  }

  bool awaits_removal() const override {
    const std::lock_guard lock(mutex_);
    return awaits_removal_;
  }

  Result<std::string> read(const OutputRequest& request) const override {
    if (!request.canary) return read_cluster_output(setup_.kubectl, request);
    HF_TRY(const std::string unfinished, run_canaries(setup_.kubectl, *request.canary));
    std::unique_lock lock(mutex_);
    const AdmissionRecord record = record_;
    const auto applied = applied_;
    lock.unlock();
    HF_TRY(const std::string drift, find_drift(setup_.kubectl, record, applied.get()));
    return unfinished + drift;
  }

  std::vector<IpAddress> addresses_of(const std::string& port) const override {
    const std::lock_guard lock(mutex_);
    const auto found = record_.services.find(port);
    const auto address = found == record_.services.end() ? std::nullopt : IpAddress::parse(found->second);
    return address ? std::vector{*address} : std::vector<IpAddress>();
  }

 private:
  void run(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, stop, [this] { return started_.cluster.has_value(); });
    while (!stop.stop_requested()) {
      const sealed::WorkloadSpec spec = started_;
      lock.unlock();
      const std::chrono::seconds pause = deployer_.step(spec);
      lock.lock();
      record_ = deployer_.record();
      awaits_removal_ = deployer_.awaits_removal();
      applied_ = deployer_.applied();
      if (spec == staged_) status_ = deployer_.status();
      changed_.wait_for(lock, stop, pause, [&] { return started_ != spec; });
    }
  }

  const ClusterSetup& setup_;
  Deployer deployer_;         ///< Only `thread_` uses it.
  mutable std::mutex mutex_;  ///< guards the members from here to `thread_`
  std::condition_variable_any changed_;
  sealed::WorkloadSpec staged_, started_;
  std::string_view status_ = "pending";
  AdmissionRecord record_;
  bool awaits_removal_ = false;
  std::shared_ptr<const ConfinedRelease> applied_;
  std::jthread thread_;
};

}  // namespace

Result<std::unique_ptr<Runtime>> open_cluster_runtime(const ClusterSetup& setup) {
  auto out = std::make_unique<ClusterRuntime>(setup);
  HF_CHECK(out->open());
  return out;
}

}  // namespace holdfast::workload
