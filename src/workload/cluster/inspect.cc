#include "workload/cluster/inspect.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/address.h"
#include "base/json_access.h"
#include "workload/cluster/rollout.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kCanariesWithin{90};
/// The arguments are a name to send, the address, the port, and both together.
constexpr const char* kCanaryScript = R"(for tool in timeout nc nslookup; do which $tool || exit 1; done
echo "$1" | timeout 3 nc "$2" "$3"; timeout 3 nslookup -type=a "$1." "$4"; exit 0)";

json::value canary_pod(const Canary& canary, const IpAddress& address, const std::string& node, std::size_t number,
                       bool is_on_host) {
  const std::string name = fmt::format("{}-{}-{}", canary.token, is_on_host ? "node" : "pod", number);
  // A DNS label has at most 63 bytes.
  const std::string sent =
      fmt::format("{}-{}-{}", canary.token, is_on_host ? "node" : "pod", node.substr(0, node.find('.'))).substr(0, 63);
  const json::value container =
      json::object{{"name", "canary"},
                   {"image", fmt::format("{}/canary:1", kRegistryHost)},
                   {"command", json::array{"sh", "-c", kCanaryScript, "canary", sent, canary.address,
                                           std::to_string(canary.port), address.text(canary.port)}}};
  json::value out = new_object("Pod", kSystemNamespace, name), tolerates_all;
  object_at(tolerates_all, "")["operator"] = "Exists";
  object_at(out, "metadata.labels")["canary"] = canary.token;
  object_at(out, "spec") = {{"nodeName", node},
                            {"hostNetwork", is_on_host},
                            {"restartPolicy", "Never"},
                            {"automountServiceAccountToken", false},
                            {"tolerations", json::array(1, tolerates_all)},
                            {"containers", json::array(1, container)}};
  return out;
}

Result<std::string> await_canaries(const Kubectl& kubectl, const json::array& pods) {
  HF_CHECK(kubectl.apply(pods));
  const auto until = std::chrono::steady_clock::now() + kCanariesWithin;
  while (true) {
    HF_TRY(const json::array live, kubectl.objects({"get"}, pods));
    std::string unfinished;
    bool may_finish = false;
    for (const json::value& pod : live) {
      if (field_at(pod, "status.phase") == "Succeeded") continue;
      bool has_failed = field_at(pod, "status.phase") == "Failed";
      visit_fields(pod, "status.containerStatuses.*.state.waiting.reason",
                   [&](const std::string& /*path*/, const json::value& reason) {
                     has_failed = has_failed || is_among(json_string(reason), "ErrImagePull ImagePullBackOff");
                   });
      may_finish = may_finish || !has_failed;
      unfinished +=
          fmt::format("canary: it did not run on {}; check that node, and that the registry has BusyBox as canary:1\n",
                      json_string(field_at(pod, "spec.nodeName")));
    }
    if (!may_finish || std::chrono::steady_clock::now() > until) return unfinished;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

/// Both are trees of field names, in which "." stands for the parent itself.
bool has_fields_beyond(const json::value& fields, const json::value& own) {
  if (!fields.is_object()) return false;
  if (own.is_null()) return true;
  for (const auto& each : fields.get_object()) {
    if (each.key() != "." && has_fields_beyond(each.value(), json_member(own, each.key()))) return true;
  }
  return false;
}

/// A dry run keeps the fields that another manager added, so only their ownership reveals them. A field that the
/// deployer also owns is not foreign, because a manual revert leaves it with both owners.
bool has_foreign_fields(const json::value& object) {
  const json::array& owners = json_items(json_member(object, "metadata"), "managedFields");
  json::value own;
  for (const json::value& each : owners) {
    if (json_string(each, "manager") == kFieldManager) own = json_member(each, "fieldsV1");
  }
  for (const json::value& each : owners) {
    if (json_string(each, "manager") == "kube-controller-manager") continue;
    for (const char* part : {"f:spec", "f:data", "f:binaryData"}) {
      if (has_fields_beyond(json_member(json_member(each, "fieldsV1"), part), json_member(own, part))) return true;
    }
  }
  return false;
}

Result<std::string> find_changed(const Kubectl& kubectl, const json::array& expected) {
  HF_TRY(const json::array live, kubectl.objects({"get", "--ignore-not-found", "--show-managed-fields"}, expected));
  const auto key_of = [](const json::value& object) {
    return json_string(field_at(object, "metadata.namespace")) + " " + kind_and_name(object);
  };
  std::map<std::string, json::value> found;
  for (const json::value& each : live) found[key_of(each)] = each;
  std::string out;
  json::array undecided;  // Foreign fields can make the dry run invalid, which would hide every finding.
  for (const json::value& each : expected) {
    if (!found.contains(key_of(each))) {
      out += fmt::format("drift: {} is missing\n", kind_and_name(each));
    } else if (has_foreign_fields(found[key_of(each)])) {
      out += fmt::format("drift: {} was changed\n", kind_and_name(each));
    } else {
      undecided.push_back(each);
    }
  }
  HF_TRY(const json::array reapplied, kubectl.apply(undecided, true));
  for (const json::value& each : reapplied) {
    const auto differs = [&](const char* path) { return field_at(found[key_of(each)], path) != field_at(each, path); };
    if (std::ranges::any_of(std::array{"spec", "data", "binaryData", "metadata.labels"}, differs))
      out += fmt::format("drift: {} was changed\n", kind_and_name(each));
  }
  return out;
}

/// The hooks that remain of a successful rollout, as the deployer created them.
json::array remaining_hooks(const ConfinedRelease& release, const json::array& live) {
  json::array out;
  for (const json::value& each : release.transient) {
    const json::value* const found = find_same_object(live, each);
    if (!found) continue;
    std::set<std::string> secrets;
    for (const auto& used : secrets_used(json::array(1, *found))) secrets.insert(used.first);
    out.push_back(with_secret_copies(each, secrets));
  }
  return out;
}

}  // namespace

Result<std::string> read_cluster_output(const Kubectl& kubectl, const OutputRequest& request) {
  if (!request.pod.empty()) {
    return kubectl.run({"logs", "pod/" + request.pod, "--timestamps", "--prefix",
                        fmt::format("--ignore-errors={}", request.container.empty() && !request.is_previous),
                        request.container.empty() ? "--all-containers" : "--container=" + request.container,
                        fmt::format("--previous={}", request.is_previous),
                        request.lines == 0 ? "--tail=-1" : fmt::format("--tail={}", request.lines)});
  }
  if (!request.container.empty() || request.is_previous)
    return fail(Code::invalid, "cli.usage", "--pod", "--container and --previous need a pod");
  HF_TRY(const std::string events, kubectl.run({"events"}));
  HF_TRY(const std::string pods, kubectl.run({"get", "pods", "--output=wide"}));
  const std::string header = events.substr(0, events.find('\n') + 1);
  return fmt::format("{}{}\n{}", header, last_lines(events.substr(header.size()), request.lines),
                     pods.empty() ? "There are no pods.\n" : pods);
}

Result<std::string> run_canaries(const Kubectl& kubectl, const Canary& canary) {
  const auto address = IpAddress::parse(canary.address);
  if (!address) return "canary: the listener has no IP address\n";
  HF_TRY(const json::array nodes, kubectl.objects({"get", "nodes"}));
  if (nodes.empty()) return "canary: the cluster has no node\n";
  json::array pods;
  for (const json::value& node : nodes) {
    for (const bool is_on_host : {false, true})
      pods.push_back(canary_pod(canary, *address, name_of(node), pods.size(), is_on_host));
  }
  Result<std::string> out = await_canaries(kubectl, pods);
  HF_CHECK(kubectl.run(
      {"delete", "pods", "--namespace", kSystemNamespace, "--selector=canary=" + canary.token, "--wait=false"}));
  return out;
}

Result<std::string> find_drift(const Kubectl& kubectl, const AdmissionRecord& record, const ConfinedRelease* release) {
  if (!release) return "drift: the release in force is not applied, or no deployer runs\n";
  json::array expected = admission_objects(kubectl.workload, record);
  expected.insert(expected.end(), release->objects.begin(), release->objects.end());
  HF_TRY(const json::array live,
         kubectl.objects({"get", pruned_kinds() + ",Pod,ReplicaSet,DaemonSet,Role,RoleBinding"}));
  if (!record.ready.empty()) std::ranges::copy(remaining_hooks(*release, live), std::back_inserter(expected));
  HF_TRY(std::string out, find_changed(kubectl, with_scaled_replicas(std::move(expected), live)));
  if (record.ready.empty()) out += "drift: the rollout has not succeeded, so pods of an earlier release may run\n";
  std::set<std::string> known{"ConfigMap/holdfast", "Secret/holdfast", "ConfigMap/kube-root-ca.crt",
                              "ServiceAccount/default", std::string("Pod/") + kSnapshotPod};
  for (const json::value& each : release->transient) known.insert(kind_and_name(each));
  for (const auto& each : secrets_used(release->transient))
    known.insert({"Secret/" + each.first, "Secret/" + secret_copy_name(each.first)});
  for (const json::value& each : release->objects) known.insert(kind_and_name(each));
  for (const auto& each : secrets_used(release->objects)) known.insert("Secret/" + each.first);
  for (const json::value& each : live) {
    const json::value& metadata = json_member(each, "metadata");
    // A controller's objects are judged by their owner, but a pod must also be admitted.
    const bool is_owned = !json_items(metadata, "ownerReferences").empty() &&
                          (json_string(each, "kind") != "Pod" || record.admits(label_of(each, kTemplateLabel)));
    if (is_owned || known.contains(kind_and_name(each)) || !json_member(metadata, "deletionTimestamp").is_null())
      continue;
    out += fmt::format("drift: {} is not in the release\n", kind_and_name(each));
  }
  return out;
}

}  // namespace holdfast::workload
