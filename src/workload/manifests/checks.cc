// The rules for pods include the Pod Security Standards' `baseline` profile, which the cluster enforces again.
#include "workload/manifests/checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/environment.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"
#include "workload/manifests/ingress.h"
#include "workload/manifests/secret_keys.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::size_t kObjectsMax = 1000, kViolationsListedMax = 50;
/// A replaced release's pod can run for this long after its deletion.
constexpr std::uint64_t kGraceSecondsMax = 3600;
constexpr std::string_view kNoHostAccess = "a pod gets no access to its node";
constexpr std::string_view kNoToken = "a pod gets no credentials for the Kubernetes API";
constexpr std::string_view kUnknownField = "this field is unknown or not allowed";
constexpr std::string_view kSecretKeyRule = "expected a key of letters, digits, '-', '_' and '.'";
constexpr std::string_view kMetadataFields = "name namespace labels annotations";

std::string advice_for_kind(const std::string& kind) {
  if (kind == "Pod") return "use a Job, or 'helm template --skip-tests' if it is a chart's test";
  if (is_among(kind, "Gateway HTTPRoute")) return "use an Ingress";
  std::string out = "the allowed kinds are";
  for (const AllowedKind& each : kAllowedKinds)
    out.append(&each == kAllowedKinds.data() ? " " : ", ").append(each.kind);
  return out;
}

class ReleaseChecker {
 public:
  ReleaseChecker(const ClusterRelease& release, const std::string& workload)
      : release_(release), workload_(workload), ingresses_(read_ingresses(release.objects)) {
    for (const json::value& each : release.objects) ++declared_[kind_and_name(each)];
  }

  void check(const json::value& object, const std::string& origin) {
    object_ = &object;
    const std::string kind = json_string(object, "kind");
    label_ = origin + (origin.empty() ? "" : ": ") + (kind.empty() ? "document" : kind_and_name(object).substr(0, 300));
    const AllowedKind* const allowed = allowed_kind_of(object);
    if (kind.empty()) return refuse("kind", "missing; expected a rendered Kubernetes object");
    if (kind == "Kustomization")
      return refuse("kind", "render it first with 'kubectl kustomize', and list only the result");
    if (!allowed)
      return refuse("kind", "not allowed; " + advice_for_kind(kind) +
                                ". Remove it, or list it under 'omit' in the workload file");
    if (json_string(object, "apiVersion") != allowed->api_version)
      refuse("apiVersion", fmt::format("expected {}", allowed->api_version));
    check_metadata();
    if (kind == "Secret") check_secret();
    if (kind == "Ingress") check_ingress();
    if (kind == "NetworkPolicy") allow_keys("spec", "podSelector policyTypes ingress egress");
    if (kind == "Service") check_service();
    if (kind == "PersistentVolumeClaim") check_claim("");
    if (kind == "StatefulSet") check_stateful_set();
    if (kind == "CronJob") check_labels("spec.jobTemplate.metadata");
    if (!allowed->pod_template.empty()) check_pod(fmt::format("{}.", allowed->pod_template));
  }

  void check_trustee_keys() {
    for (const auto& [name, keys] : release_.trustee_keys) {
      label_ = "Secret/" + name.substr(0, 300);
      for (const std::string& key : keys) {
        if (!is_secret_key(key)) refuse(key, kSecretKeyRule);
      }
    }
  }

  Result<void> result() const {
    if (violations_ == 0) return {};
    return fail(Code::invalid, "workload.manifest", "",
                fmt::format("the manifests have {}{}:{}", counted(violations_, "problem", "problems"),
                            violations_ > kViolationsListedMax ? ", of which these are the first 50" : "", listed_));
  }

 private:
  void refuse(std::string_view field, std::string_view why) {
    if (++violations_ <= kViolationsListedMax)
      listed_ += "\n" + to_plain(fmt::format("{}: {}: {}", label_, field.substr(0, 400), why.substr(0, 600)));
  }

  void allow_keys(const std::string& pattern, std::string_view keys, std::string_view why = kUnknownField) {
    visit_fields(*object_, pattern, [&](const std::string& path, const json::value& field) {
      if (!field.is_object()) return refuse(path, "expected a mapping");
      for (const auto& each : field.get_object()) {
        if (!is_among(each.key(), keys)) refuse(path + (path.empty() ? "" : ".") + std::string(each.key()), why);
      }
    });
  }

  /// An empty text means the default, and is always allowed.
  void allow_values(const std::string& pattern, std::string_view values, std::string_view why) {
    visit_fields(*object_, pattern, [&](const std::string& path, const json::value& field) {
      const std::string text = field.is_string() ? json_string(field) : json::serialize(field);
      if (!text.empty() && !is_among(text, values))
        refuse(path, fmt::format("{} is not allowed; {}", text.substr(0, 100), why));
    });
  }

  void require_type(const std::string& pattern, json::kind type) {
    visit_fields(*object_, pattern, [&](const std::string& path, const json::value& field) {
      if (field.kind() == type) return;
      refuse(path, type == json::kind::string  ? "expected text; put the value in quotes"
                   : type == json::kind::array ? "expected a list"
                                               : "expected a mapping");
    });
  }

  void check_labels(const std::string& metadata) {
    allow_keys(metadata, kMetadataFields);
    require_type(metadata + ".labels|annotations", json::kind::object);
    require_type(metadata + ".labels|annotations.*", json::kind::string);
  }

  void check_metadata() {
    allow_keys("", json_string(*object_, "kind") == "Secret"
                       ? "apiVersion kind metadata data stringData"
                       : "apiVersion kind metadata spec status data binaryData immutable automountServiceAccountToken "
                         "imagePullSecrets secrets");
    allow_values("spec.paused", "false", "a release must replace its pods");
    check_labels("metadata");
    require_type("data.*", json::kind::string);
    allow_values("metadata.namespace", workload_, "omit it, or render with --namespace " + workload_);
    const std::string name = kind_and_name(*object_);
    if (!is_object_name(name_of(*object_))) refuse("metadata.name", "expected a name of a-z, 0-9, '-' and '.'");
    if (declared_[name] > 1) refuse("metadata.name", "the release has this object more than once");
    if (is_among(name, "Secret/holdfast ConfigMap/holdfast ConfigMap/kube-root-ca.crt"))
      refuse("metadata.name", "this name is reserved");
    if (is_unsupported_hook(*object_)) {
      refuse("metadata.annotations",
             "only Helm's install and upgrade hooks can run; list the object under 'omit' in the workload file");
    }
  }

  void check_service() {
    constexpr std::string_view kWhy = "use a ClusterIP Service, and publish its port in the agreement";
    allow_values("spec.type", "ClusterIP", kWhy);
    allow_values("spec.ports.*.nodePort", "0", kWhy);
    allow_keys(
        "spec",
        "type ports selector clusterIP clusterIPs ipFamilies ipFamilyPolicy sessionAffinity sessionAffinityConfig "
        "publishNotReadyAddresses internalTrafficPolicy trafficDistribution");
  }

  void check_secret() {
    require_type("data|stringData", json::kind::object);
    require_type("stringData.*", json::kind::string);
    visit_fields(*object_, "data.*", [this](const std::string& path, const json::value& value) {
      const auto bytes = from_base64(json_string(value));
      if (!bytes || is_utf8(*bytes)) refuse(path, "expected binary data in base64; signers read text under stringData");
    });
    std::size_t size = 0;
    for (const auto& [key, value] : secret_values(*object_)) {
      if (!is_secret_key(key)) refuse(key, kSecretKeyRule);
      size += value.size();
    }
    if (size > kSecretBytesMax) refuse("stringData", "a Secret can have at most 1 MiB");
  }

  void check_ingress() {
    allow_keys("spec", "rules defaultBackend tls ingressClassName");
    allow_keys("spec.rules.*", "host http");
    allow_keys("spec.rules.*.http", "paths");
    allow_keys("spec.rules.*.http.paths.*", "path pathType backend");
    for (const char* list : {"spec.rules", "spec.rules.*.http.paths"}) require_type(list, json::kind::array);
    for (const char* text : {"spec.rules.*.host", "spec.rules.*.http.paths.*.path"})
      require_type(text, json::kind::string);
    allow_values("spec.rules.*.http.paths.*.pathType", "Exact Prefix ImplementationSpecific", "use Prefix or Exact");
    for (const Ingresses::Problem& each : std::exchange(ingresses_.problems[kind_and_name(*object_)], {}))
      refuse(each.field, each.why);
  }

  void check_claim(const std::string& prefix) {
    allow_keys(prefix + "spec", "accessModes resources storageClassName volumeMode selector");
  }

  void check_stateful_set() {
    check_claim("spec.volumeClaimTemplates.*.");
    check_labels("spec.volumeClaimTemplates.*.metadata");
    allow_values("spec.persistentVolumeClaimRetentionPolicy.*", "Retain", "only the trustee deletes a claim");
    allow_values("spec.updateStrategy.type", "RollingUpdate", "a release must replace its pods");
    allow_values("spec.updateStrategy.rollingUpdate.partition", "0", "a release must replace its pods");
  }

  void check_security_context(const std::string& context) {
    allow_keys(
        context,
        "runAsUser runAsGroup runAsNonRoot fsGroup fsGroupChangePolicy supplementalGroups supplementalGroupsPolicy "
        "sysctls seccompProfile appArmorProfile seLinuxOptions capabilities privileged procMount "
        "allowPrivilegeEscalation readOnlyRootFilesystem");
    allow_values(context + ".privileged", "false", kNoHostAccess);
    allow_values(context + ".procMount", "Default", kNoHostAccess);
    allow_values(context + ".seccompProfile|appArmorProfile.type", "RuntimeDefault", "use RuntimeDefault");
    allow_keys(context + ".seLinuxOptions", "level", kNoHostAccess);
    allow_keys(context + ".capabilities", "add drop");
    require_type(context + ".capabilities.*", json::kind::array);
    allow_values(context + ".capabilities.add.*",
                 "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP "
                 "SETUID SYS_CHROOT",
                 "Pod Security's baseline profile lacks this capability");
    allow_values(context + ".sysctls.*.name",
                 "kernel.shm_rmid_forced net.ipv4.ip_local_port_range net.ipv4.ip_unprivileged_port_start "
                 "net.ipv4.tcp_syncookies",
                 kNoHostAccess);
  }

  void check_containers(const std::string& containers) {
    allow_keys(
        containers,
        "name image imagePullPolicy command args workingDir ports env envFrom resources resizePolicy restartPolicy "
        "volumeMounts livenessProbe readinessProbe startupProbe lifecycle terminationMessagePath "
        "terminationMessagePolicy securityContext stdin stdinOnce tty");
    check_security_context(containers + ".securityContext");
    require_type(containers + ".env.*.value", json::kind::string);
    require_type(containers + ".command|args.*", json::kind::string);
    allow_values(containers + ".ports.*.hostPort", "0", kNoHostAccess);
    allow_values(containers + ".volumeMounts.*.mountPropagation", "None", kNoHostAccess);
    for (const char* action : {".livenessProbe|readinessProbe|startupProbe", ".lifecycle.*"}) {
      allow_values(containers + action + ".httpGet|tcpSocket.host", "", "the node would connect to it; omit 'host'");
    }
    visit_fields(*object_, containers, [this](const std::string& path, const json::value& container) {
      if (const std::string name = find_optional_repeat(json_items(container, "env")); !name.empty())
        refuse(path + ".env", "'" + name + "' is repeated with an optional key; remove one entry, or 'optional'");
      const std::string image = json_string(container, "image");
      if (!release_.images.contains(image))
        refuse(path + ".image", "'" + image + "' is not under 'images' in the workload file");
    });
  }

  void check_references(const std::string& spec) {
    const auto require_declared = [this](const std::string& path, const std::string& name) {
      if (!declared_.contains(name) && name != "ServiceAccount/default") refuse(path, "the release has no " + name);
    };
    visit_fields(*object_, spec + ".serviceAccountName|serviceAccount",
                 [&](const std::string& path, const json::value& name) {
                   if (name != "") require_declared(path, "ServiceAccount/" + json_string(name));
                 });
    for (const auto& [name, use] : config_maps_used(*object_)) {
      if (use.is_required) require_declared(spec, "ConfigMap/" + name);
    }
    for (const auto& [name, use] : secrets_used(json::array(1, *object_))) {
      if (!is_object_name(name)) refuse(spec, "'" + name + "' is not a valid name for a Secret");
    }
  }

  void check_pod(const std::string& prefix) {
    const std::string spec = prefix + "spec";
    const json::value& fields = field_at(*object_, spec);
    if (json_items(fields, "containers").empty()) return refuse(spec + ".containers", "expected a list of containers");
    check_labels(prefix + "metadata");
    visit_fields(*object_, prefix + "metadata.annotations.*",
                 [this](const std::string& path, const json::value& value) {
                   // The second kind asks a network plugin for another interface.
                   if ((path.find("container.apparmor.security.") != std::string::npos && value != "runtime/default") ||
                       path.find("cni.") != std::string::npos) {
                     refuse(path, kNoHostAccess);
                   }
                 });
    allow_keys(
        spec,
        "containers initContainers volumes restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds dnsPolicy "
        "dnsConfig nodeSelector affinity tolerations topologySpreadConstraints serviceAccountName serviceAccount "
        "automountServiceAccountToken hostNetwork hostPID hostIPC hostUsers hostname hostAliases subdomain "
        "setHostnameAsFQDN shareProcessNamespace securityContext imagePullSecrets enableServiceLinks resources os "
        "schedulerName priorityClassName");
    require_type(spec + ".initContainers|volumes", json::kind::array);
    allow_values(spec + ".hostNetwork|hostPID|hostIPC", "false", kNoHostAccess);
    allow_values(spec + ".automountServiceAccountToken", "false", fmt::format("{}, so set it to false", kNoToken));
    allow_values(spec + ".schedulerName", "default-scheduler", "omit it");
    allow_values(spec + ".priorityClassName", "", "a pod must not displace the trustee's");
    allow_keys(spec + ".volumes.*", fmt::format("name {}", kAllowedVolumes),
               fmt::format("a volume must be one of: {}", kAllowedVolumes));
    allow_keys(spec + ".volumes.*.projected.sources.*", "configMap downwardAPI secret", kNoToken);
    if (json_number(fields, "terminationGracePeriodSeconds") > kGraceSecondsMax)
      refuse(spec + ".terminationGracePeriodSeconds", "expected at most 3600");
    check_security_context(spec + ".securityContext");
    check_containers(prefix + std::string(kContainersPath));
    check_references(spec);
  }

  const ClusterRelease& release_;
  const std::string& workload_;
  Ingresses ingresses_;
  std::map<std::string, std::size_t> declared_;  ///< how often each object occurs
  const json::value* object_ = nullptr;
  std::string label_, listed_;
  std::size_t violations_ = 0;
};

}  // namespace

bool is_object_name(std::string_view name) {
  return !name.empty() && name.size() <= 253 && name.find_first_of("-.") != 0 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string_view::npos;
}

Result<void> check_release(const ClusterRelease& release, const std::string& workload,
                           const std::vector<std::string>& origins) {
  if (release.objects.empty() || release.objects.size() > kObjectsMax) {
    return fail(Code::invalid, "workload.manifest", "",
                fmt::format("a release must have 1 to 1000 objects, but this one has {}", release.objects.size()));
  }
  ReleaseChecker checker(release, workload);
  for (std::size_t i = 0; i < release.objects.size(); ++i)
    checker.check(release.objects[i], i < origins.size() ? origins[i] : "");
  checker.check_trustee_keys();
  return checker.result();
}

}  // namespace holdfast::workload
