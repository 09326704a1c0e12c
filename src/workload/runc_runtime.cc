#include <fmt/format.h>

#include "workload/databases/databases.h"
#include "workload/exec/mirror_commands.h"
#include "workload/runtime.h"
#include "workload/sandbox/cgroups.h"
#include "workload/sandbox/container_names.h"
#include "workload/sandbox/new_volumes.h"
#include "workload/sandbox/output_log.h"
#include "workload/snapshots/local_disk.h"

namespace holdfast::workload {
namespace {

/// The mirror mounts a volume for writing only if a store is in it. A database is covered by its tables, but among
/// several, only the mapping says which one the mirror reads.
sealed::ContainerSpec with_unmapped_volumes(sealed::ContainerSpec mirror, const sealed::WorkloadSpec& spec) {
  std::set<std::string> names;
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.method != sealed::VolumeSpec::Method::none) names.insert(each.name);
  }
  if (const auto databases = find_databases(spec); databases.size() == 1) names.erase(databases.front().volume);
  for (const auto& [path, volume] : mirror.volumes) {
    if (!mirror.read_only.contains(path)) names.erase(volume);
  }
  mirror.environment[protocol::kUnmappedVolumesVariable] = fmt::to_string(fmt::join(names, ","));
  return mirror;
}

class RuncRuntime final : public Runtime {
 public:
  RuncRuntime(const Launch& launch, const SandboxNetwork& network, Bridge::OnAdded on_network)
      : launch_(launch), network_(network), bridge_(network, std::move(on_network)) {}

  Result<void> open(PodEvents events) {
    HF_TRY(runc_, find_program("runc", "runc"));
    HF_TRY(runtime_files_, PrivateTmpfs::create(launch_.pod.runtime_folder, "mode=700"));
    pod_ = std::make_unique<Pod>(runc_, network_, std::move(events), launch_.stop_grace, history_);
    return {};
  }

  /// A container keeps its bundle, and so its processes, if its settings, image and secrets are the same.
  Result<void> stage(const sealed::WorkloadSpec& spec) override {
    HF_CHECK(stage_storage(spec));
    PodSetup setup = launch_.pod;
    if (roots_) setup.roots_folder = roots_->path();
    const Hash release = spec.hash(setup.name);
    Bundles next;
    for (const sealed::ContainerSpec& each : spec.containers) {
      HF_TRY(next.emplace_back(),
             stage_container(each.is_mirror() ? with_unmapped_volumes(each, spec) : each, release, setup));
    }
    HF_CHECK(stage_names(spec, next));
    staged_ = std::move(next);
    return {};
  }

  bool replaces_running() const override {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(allowed(), [this](const auto& each) { return std::ranges::count(staged_, each) == 0; });
  }

  void stop_replaced() override {
    const std::lock_guard lock(mutex_);
    std::erase_if(started_, [this](const auto& each) { return std::ranges::count(staged_, each) == 0; });
    pod_->stop_except(staged_);
  }

  void start_staged() override {
    const std::lock_guard lock(mutex_);
    switch_names();
    started_ = staged_;
    start_allowed();
  }

  Result<void> limit(const RunLimits& limits, const std::stop_token& /*stop*/) override {
    const std::lock_guard lock(mutex_);
    limits_ = limits;
    pod_->stop_except(allowed());
    if (limits.is_restoring) HF_CHECK(history_.replace(limits.finished_jobs));
    start_allowed();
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

  Result<void> decide_task(const std::string& container, bool has_succeeded) const override {
    return pod_->decide(container, has_succeeded);
  }

  Rollout rollout() const override {
    const std::lock_guard lock(mutex_);
    return limits_.is_held ? Rollout::awaits_snapshot : Rollout::applied;
  }

  bool is_migrating() const override { return pod_->has_running_task(); }
  bool is_up() const override { return pod_->is_up(); }
  void stop() override { pod_->stop_except({}); }
  std::vector<ContainerState> containers() const override { return pod_->states(); }

  std::string_view awaited_deployer() const override { return {}; }

  Result<std::string> read(const OutputRequest& request) const override {
    if (request.canary || request.is_previous || !request.pod.empty()) {
      return fail(Code::invalid, "workload.runtime", launch_.pod.name,
                  "this workload does not run on Kubernetes, so it has no pods; use --container");
    }
    return OutputLog(launch_.output_folder).read(request.lines, request.container);
  }

  std::vector<IpAddress> addresses_of(const std::string& port) const override {
    const std::lock_guard lock(names_mutex_);
    return names_.addresses_of(port);
  }

  std::optional<IpAddress> find_container(const std::string& name) const override {
    const std::lock_guard lock(names_mutex_);
    return names_.find(name);
  }

 private:
  Result<UnpackedImage> image_of(const sealed::ContainerSpec& container) const {
    HF_TRY(const Hash id, container.is_mirror() ? launch_.mirror_image() : container.image);
    return ImageStore(launch_.images_folder).get(id);
  }

  /// The release that serves keeps its names and ports until the next one starts.
  Result<void> stage_names(const sealed::WorkloadSpec& spec, const Bundles& bundles) {
    std::map<std::string, IpAddress> addresses;
    for (const auto& each : bundles) addresses[each->spec.name] = (each->network ? *each->network : network_).address();
    ContainerNames names(launch_.pod.name, spec, std::move(addresses));
    for (const auto& each : bundles) {
      if (std::ranges::count(staged_, each) == 0) HF_CHECK(write_hosts(*each, names.hosts_file(each->spec)));
    }
    const std::lock_guard lock(names_mutex_);
    if (staged_.empty()) names_ = names;
    staged_names_ = std::move(names);
    return {};
  }

  void switch_names() {
    const std::lock_guard lock(names_mutex_);
    names_ = staged_names_;
    for (const auto& each : staged_) {
      const Result<void> written = write_hosts(*each, names_.hosts_file(each->spec));
      if (!written) launch_.gateway.notify(written.error().text());
    }
  }

  Result<void> stage_storage(const sealed::WorkloadSpec& spec) {
    const std::string& folder = launch_.pod.volumes_folder;
    std::set<std::string> added;
    for (const sealed::ContainerSpec& each : spec.containers) {
      const auto is_same = [&each](const auto& old) {
        return old->spec.name == each.name && old->spec.volumes == each.volumes;
      };
      if (!staged_.empty() && std::ranges::none_of(staged_, is_same)) added.insert(each.name);
    }
    HF_TRY(std::set<std::string> created,
           create_volumes(spec, std::bind_front(&RuncRuntime::image_of, this), folder, added));
    for (const sealed::VolumeSpec& each : spec.volumes) {
      if (each.method == sealed::VolumeSpec::Method::none) created.erase(each.name);
    }
    if (!created.empty()) HF_CHECK(forget_deleted_data(spec, created));
    if (!roots_ && std::ranges::any_of(spec.containers, &sealed::ContainerSpec::has_writable_root)) {
      HF_TRY(roots_, DisposableFolder::create(folder));
    }
    return {};
  }

  /// If this release has run here, the trustee has deleted data that its tasks migrated. They run again by themselves
  /// only if all saved volumes are new, because a kept one still has their work.
  Result<void> forget_deleted_data(const sealed::WorkloadSpec& spec, const std::set<std::string>& created) const {
    const auto is_kept = [&](const auto& volume) {
      const auto listed = std::ranges::find(spec.volumes, volume.second, &sealed::VolumeSpec::name);
      return !created.contains(volume.second) &&
             (listed == spec.volumes.end() || listed->method != sealed::VolumeSpec::Method::none);
    };
    const auto has_kept = [&](const auto& each) { return std::ranges::any_of(each.volumes, is_kept); };
    const Hash release = spec.hash(launch_.pod.name);
    const auto has_run = [&](const auto& each) { return history_.has(TaskHistory::mark(release, each.name)); };
    if (staged_.empty() && std::ranges::none_of(spec.containers, has_kept)) return history_.doubt_all(release);
    return std::ranges::any_of(spec.containers, has_run) ? history_.doubt_all(std::nullopt) : Result<void>();
  }

  void start_allowed() {
    std::set<std::string> held;
    for (const auto& each : started_) {
      if (is_held(each->spec)) held.insert(each->spec.name);
    }
    pod_->start(allowed(), std::move(held), limits_.ignoring_health);
  }

  bool is_held(const sealed::ContainerSpec& container) const {
    if (!limits_.is_held || limits_.running.contains(container.name)) return false;
    // A database that loads a dump may need the task that prepares its folder.
    const auto awaits_it = [&](const auto& other) {
      return limits_.running.contains(other->spec.name) && awaits_end_of(other->spec, container.name);
    };
    return !limits_.is_restoring || container.runs_once || !container.depends_on.empty() ||
           std::ranges::none_of(started_, awaits_it);
  }

  Bundles allowed() const {
    Bundles out = started_;
    std::erase_if(out, [this](const auto& each) { return is_held(each->spec); });
    return out;
  }

  Result<std::shared_ptr<const Bundle>> stage_container(const sealed::ContainerSpec& container, const Hash& release,
                                                        const PodSetup& setup) {
    const auto found =
        std::ranges::find_if(staged_, [&](const auto& each) { return each->spec.name == container.name; });
    std::shared_ptr<const Bundle> old = found == staged_.end() ? nullptr : *found;
    HF_TRY(const UnpackedImage image, image_of(container));
    std::shared_ptr<const SandboxNetwork> own;
    if (container.network.is_bridged) {
      HF_TRY(own, bridge_.namespace_for(container.name));
    }
    HF_TRY(Bundle bundle, write_bundle(container, image, setup, own ? *own : network_, old ? 1 - old->slot : 0));
    bundle.network = std::move(own);
    if (container.runs_once) bundle.task_mark = TaskHistory::mark(release, container.name);
    // The release may correct the cause of a failure in another container.
    const bool has_failed = std::ranges::any_of(pod_->states(), [&container](const ContainerState& each) {
      return each.name == container.name && each.state == "failed";
    });
    if (old && !has_failed && old->spec == container && old->task_mark == bundle.task_mark &&
        old->secrets_digest == bundle.secrets_digest)
      return old;
    if (!old) thaw_cgroups(bundle.cgroups);
    HF_CHECK(check_container_starts(runc_, network_, bundle));
    if (!bundle.no_user_namespace.empty()) {
      launch_.gateway.notify("container '" + container.name + "' has no user namespace (" + bundle.no_user_namespace +
                             "), so it cannot change owners or users. Allow user namespaces, and keep the state folder "
                             "on ext4, XFS or Btrfs");
    }
    if (container.is_mirror()) {
      const auto execute = [this](const protocol::ContainerCommand& command, const Streams& streams) {
        return pod_->execute(command.container, command.words, streams);
      };
      HF_TRY(mirror_commands_[bundle.slot], MirrorCommands::listen(bundle.folder.path() + "/holdfast", execute));
    }
    return std::make_shared<const Bundle>(std::move(bundle));
  }

  const Launch& launch_;
  const SandboxNetwork& network_;
  Bridge bridge_;
  /// Guards the next two. The gateway's loop cannot wait for mutex_, which is held while containers stop.
  mutable std::mutex names_mutex_;
  ContainerNames names_, staged_names_;
  std::optional<PrivateTmpfs> runtime_files_;
  std::string runc_;
  TaskHistory history_{launch_.pod.volumes_folder};
  std::unique_ptr<DisposableFolder> roots_;
  Bundles staged_;
  mutable std::mutex mutex_;  ///< guards started_ and limits_
  Bundles started_;
  RunLimits limits_;
  std::unique_ptr<Pod> pod_;
  std::map<int, std::unique_ptr<MirrorCommands>> mirror_commands_;  ///< by the slot of the mirror's bundle
};

}  // namespace

Result<std::unique_ptr<Runtime>> open_runc_runtime(const Launch& launch, const SandboxNetwork& network,
                                                   PodEvents events, Bridge::OnAdded on_network) {
  auto out = std::make_unique<RuncRuntime>(launch, network, std::move(on_network));
  HF_CHECK(out->open(std::move(events)));
  return out;
}

}  // namespace holdfast::workload
