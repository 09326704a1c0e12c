#include "workload/runtime.h"
#include "workload/sandbox/cgroups.h"
#include "workload/sandbox/output_log.h"

namespace holdfast::workload {
namespace {

class RuncRuntime final : public Runtime {
 public:
  RuncRuntime(const Launch& launch, const SandboxNetwork& network) : launch_(launch), network_(network) {}

  Result<void> open(PodEvents events) {
    HF_TRY(runc_, find_program("runc", "runc"));
    HF_TRY(runtime_files_, PrivateTmpfs::create(launch_.pod.runtime_folder, "mode=700"));
    pod_ = std::make_unique<Pod>(runc_, network_, std::move(events), launch_.stop_grace);
    return {};
  }

  /// A container keeps its bundle, and so its processes, if its settings, image and secrets are the same.
  Result<void> stage(const sealed::WorkloadSpec& spec) override {
    PodSetup setup = launch_.pod;
    setup.local_names = {setup.name};
    for (const sealed::ContainerSpec& each : spec.containers) setup.local_names.push_back(each.name);
    Bundles next;
    for (const sealed::ContainerSpec& each : spec.containers) {
      HF_TRY(next.emplace_back(), stage_container(each, setup));
    }
    for (const auto& bundle : next) HF_CHECK(write_hosts(*bundle, setup.local_names));
    staged_ = std::move(next);
    return {};
  }

  void stop_replaced() override {
    const std::lock_guard lock(mutex_);
    std::erase_if(started_, [this](const auto& each) { return std::ranges::count(staged_, each) == 0; });
    pod_->stop_except(staged_);
  }

  void start_staged() override {
    const std::lock_guard lock(mutex_);
    started_ = staged_;
    pod_->start(allowed());
  }

  Result<void> limit(const RunLimits& limits, const std::stop_token& /*stop*/) override {
    const std::lock_guard lock(mutex_);
    limits_ = limits;
    pod_->stop_except(allowed());
    pod_->start(allowed());
    return {};
  }

  Result<CommandEnd> execute(const std::string& container, const std::vector<std::string>& words,
                             const Streams& streams) const override {
    return pod_->execute(container, words, streams);
  }

  Result<bool> while_paused(std::chrono::milliseconds longest, const std::function<Result<void>()>& work,
                            const std::set<std::string>& spared) override {
    return pod_->while_paused(longest, work, spared);
  }

  Rollout rollout() const override {
    const std::lock_guard lock(mutex_);
    return limits_.is_held ? Rollout::awaits_snapshot : Rollout::applied;
  }

  bool is_migrating() const override { return pod_->has_running_task(); }
  bool is_up() const override { return pod_->is_up(); }
  void stop() override { pod_->stop_except({}); }
  InstanceState state() const override { return {pod_->states()}; }

  std::string_view awaited_deployer() const override { return {}; }

  Result<std::string> read(const OutputRequest& request) const override {
    if (request.canary || request.is_previous || !request.pod.empty()) {
      return fail(Code::invalid, "workload.runtime", launch_.pod.name,
                  "this workload does not run on Kubernetes, so it has no pods; use --container");
    }
    return OutputLog(launch_.output_folder).read(request.lines, request.container);
  }

  std::vector<IpAddress> addresses_of(const std::string& /*port*/) const override {
    return {IpAddress::from_v4(INADDR_LOOPBACK), IpAddress{asio::ip::address_v6::loopback().to_bytes()}};
  }

 private:
  Bundles allowed() const {
    Bundles out = started_;
    std::erase_if(out,
                  [this](const auto& each) { return limits_.is_held && !limits_.running.contains(each->spec.name); });
    return out;
  }

  Result<std::shared_ptr<const Bundle>> stage_container(const sealed::ContainerSpec& container, const PodSetup& setup) {
    const auto found =
        std::ranges::find_if(staged_, [&](const auto& each) { return each->spec.name == container.name; });
    std::shared_ptr<const Bundle> old = found == staged_.end() ? nullptr : *found;
    HF_TRY(const UnpackedImage image, ImageStore(launch_.images_folder).get(container.image));
    HF_TRY(Bundle bundle, write_bundle(container, image, setup, network_, old ? 1 - old->slot : 0));
    if (old && old->spec == container && old->secrets_digest == bundle.secrets_digest) return old;
    if (!old) thaw_cgroups(bundle.cgroups);
    HF_CHECK(check_container_starts(runc_, network_, bundle));
    if (!bundle.no_user_namespace.empty()) {
      launch_.gateway.notify("container '" + container.name + "' has no user namespace (" + bundle.no_user_namespace +
                             "), so it cannot change owners or users. Allow user namespaces, and keep the state folder "
                             "on ext4, XFS or Btrfs");
    }
    return std::make_shared<const Bundle>(std::move(bundle));
  }

  const Launch& launch_;
  const SandboxNetwork& network_;
  std::optional<PrivateTmpfs> runtime_files_;
  std::string runc_;
  Bundles staged_;
  mutable std::mutex mutex_;  ///< guards started_ and limits_
  Bundles started_;
  RunLimits limits_;
  std::unique_ptr<Pod> pod_;
};

}  // namespace

Result<std::unique_ptr<Runtime>> open_runc_runtime(const Launch& launch, const SandboxNetwork& network,
                                                   PodEvents events) {
  auto out = std::make_unique<RuncRuntime>(launch, network);
  HF_CHECK(out->open(std::move(events)));
  return out;
}

}  // namespace holdfast::workload
