// A workload's data on Kubernetes: claims, which a pod of the trustee's mounts, and images in the registry.
#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/cluster/deployer.h"
#include "workload/cluster/jobs.h"
#include "workload/cluster/rollout.h"
#include "workload/cluster/secrets.h"
#include "workload/manifests/claims.h"
#include "workload/manifests/fields.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr const char* kIsEmptyScript = "left=$(ls -A --ignore=lost+found); test -z \"$left\"";

boost::json::value snapshot_pod(const std::string& workload, const std::string& claim, const std::string& node) {
  boost::json::value out = new_object("Pod", workload, kSnapshotPod);
  object_at(out, "metadata.labels")[kTemplateLabel] = kNoTemplate;
  boost::json::value& spec = out.as_object()["spec"] = boost::json::parse(R"({
    "restartPolicy": "Never", "automountServiceAccountToken": false, "enableServiceLinks": false,
    "terminationGracePeriodSeconds": 1, "tolerations": [{"operator": "Exists"}],
    "securityContext": {"runAsUser": 0, "seccompProfile": {"type": "RuntimeDefault"}},
    "volumes": [{"name": "volume"}],
    "containers": [{
      "name": "tar", "command": ["sh", "-c", "trap exit TERM; sleep inf & wait"], "workingDir": "/volume",
      "volumeMounts": [{"name": "volume", "mountPath": "/volume"}],
      "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "1", "memory": "1Gi"}},
      "securityContext": {"readOnlyRootFilesystem": true, "capabilities": {"drop": ["NET_RAW", "MKNOD"]}}}]})");
  object_at(spec.at("volumes").at(0), "persistentVolumeClaim")["claimName"] = claim;
  spec.at("containers").at(0).as_object()["image"] = kSnapshotImage;
  if (!node.empty()) spec.as_object()["nodeName"] = node;
  return out;
}

class ClusterData final : public WorkloadData {
 public:
  explicit ClusterData(const ClusterSetup& setup) : setup_(setup), kubectl_(setup.kubectl) {}

  bool is_cluster() const override { return true; }

  Result<VolumeState> read_state() override {
    HF_TRY(const AdmissionRecord record, AdmissionRecord::load(kubectl_));
    return VolumeState::parse(record.volume_state);
  }

  Result<void> write_state(const VolumeState& state) override { return save_volume_state(kubectl_, state.encode()); }

  Result<std::set<std::string>> volumes() override { return existing_claims(kubectl_); }

  Result<std::set<std::string>> provided_volumes(const sealed::WorkloadSpec& spec) override {
    HF_TRY(const ClusterRelease release, fetch_release(spec));
    std::set<std::string> out = mounted_claims(release.objects);
    for (const auto& each : claims_of(release.objects)) out.erase(each.first);
    return out;
  }

  Result<CommandEnd> run_tool(const std::string& volume, std::vector<std::string> words,
                              const Streams& streams) override {
    if (attached_ != volume) HF_CHECK(attach(volume, streams.stop));
    return kubectl_.execute(kSnapshotPod, "tar", words, streams);
  }

  void detach() override {
    // The next attach() deletes a pod that stays.
    if (!std::exchange(attached_, {}).empty()) static_cast<void>(delete_pod("--wait=false"));
  }

  Result<void> require_unused(const std::string& volume, const std::stop_token& stop) override {
    HF_TRY(const CommandEnd end, run_tool(volume, {"sh", "-ec", kIsEmptyScript}, {{}, {}, stop}));
    if (end.exit_code == 0) return {};
    return fail(Code::conflict, "workload.restore.exists", volume,
                "this new claim cannot be read, or already has files; bind it to an empty PersistentVolume");
  }

  /// The files are deleted one by one, because a PersistentVolume may outlive its claim.
  Result<void> remove(const std::set<std::string>& names, Removal removal) override {
    HF_CHECK(kubectl_.run(
        {"delete", "deployments,statefulsets,cronjobs,jobs", "--selector", kReleaseLabel, "--timeout=2m"}));
    HF_CHECK(kubectl_.run({"delete", "pods", "--selector", kTemplateLabel, "--ignore-not-found", "--timeout=2m"}));
    for (const std::string& name : names) {
      const auto end =
          run_tool(name, {"sh", "-ec", fmt::format("find . -mindepth 1 -delete; sync -f .; {}", kIsEmptyScript)}, {});
      detach();
      HF_CHECK(end);
      if (end->exit_code != 0) {
        return fail(Code::unavailable, "workload.volumes.remain", name,
                    "this claim's files cannot be deleted; delete them and the claim yourself");
      }
      if (removal == Removal::for_good) HF_CHECK(kubectl_.run({"delete", "pvc/" + name, "--timeout=2m"}));
    }
    return {};
  }

  bool has_image(const Hash& image) override { return Registry(setup_.registry).require({{"", image}}).has_value(); }

  ByteSource image_source(const Hash& image, const std::stop_token& stop) override {
    return [this, image, stop](const ByteSink& sink) -> Result<void> {
      HF_TRY(const auto layout, TemporaryFolder::create(setup_.registry.scratch));
      HF_CHECK(Registry(setup_.registry).pull(image, layout.path()));
      return archive_folder(layout.path(), sink, stop);
    };
  }

  Result<std::map<std::string, std::string>> secrets(const sealed::WorkloadSpec& spec) override {
    HF_TRY(const ClusterRelease release, fetch_release(spec));
    // A restore would turn a saved signed key into a file of the trustee's, which later releases could not change.
    HF_TRY(const auto provided, read_trustee_secrets(release, setup_.secrets_folder));
    std::map<std::string, std::string> out;
    for (const auto& [name, files] : provided) {
      for (const auto& [key, value] : files) out[fmt::format("{}/{}", name, key)] = to_base64(value);
    }
    return out;
  }

  Result<std::set<std::string>> finished_jobs() override {
    HF_TRY(const AdmissionRecord record, AdmissionRecord::load(kubectl_));
    HF_TRY(const VolumeState state, VolumeState::parse(record.volume_state));
    return completed_jobs(kubectl_, record, state.finished_jobs);
  }

 private:
  Result<ClusterRelease> fetch_release(const sealed::WorkloadSpec& spec) const {
    HF_TRY(const std::string document, setup_.fetch_manifests(to_hex(spec.hash(kubectl_.workload).view())));
    return ClusterRelease::parse(document, spec.cluster.value_or(sealed::ClusterSpec{}));
  }

  Result<std::string> delete_pod(const char* wait) const {
    return kubectl_.run({"delete", "pod", kSnapshotPod, "--ignore-not-found", wait});
  }

  /// A ReadWriteOnce claim can be mounted only on the node that uses it.
  Result<std::string> node_of(const std::string& claim) const {
    HF_TRY(const auto pods, kubectl_.objects({"get", "pods", "--field-selector=status.phase=Running"}));
    for (const boost::json::value& pod : pods) {
      for (const boost::json::value& volume : json_items(json_member(pod, "spec"), "volumes")) {
        if (json_string(field_at(volume, "persistentVolumeClaim.claimName")) == claim)
          return json_string(field_at(pod, "spec.nodeName"));
      }
    }
    return "";
  }

  Result<void> attach(const std::string& claim, const std::stop_token& stop) {
    attached_ = claim;
    HF_CHECK(delete_pod("--timeout=1m"));
    HF_TRY(const std::string node, node_of(claim));
    HF_CHECK(kubectl_.apply(boost::json::array(1, snapshot_pod(kubectl_.workload, claim, node))));
    const Command wait = kubectl_.command({"wait", "pod", kSnapshotPod, "--for=condition=Ready", "--timeout=3m"});
    HF_TRY(const CommandEnd end, stream_command(wait, {{}, {}, stop}));
    if (end.exit_code == 0) return {};
    return fail(Code::unavailable, "workload.cluster", claim,
                "the pod that reads this claim did not start; check that the claim can be bound, and that the "
                "registry has an image with GNU tar, such as Debian's, as tar:1");
  }

  const ClusterSetup& setup_;
  const Kubectl& kubectl_;
  std::string attached_;  ///< the claim of the snapshot pod
};

}  // namespace

std::unique_ptr<WorkloadData> open_cluster_data(const ClusterSetup& setup) {
  return std::make_unique<ClusterData>(setup);
}

}  // namespace holdfast::workload
