// Access to the fields of Kubernetes objects. A field that is absent or of another type reads as empty.
#pragma once

#include <array>
#include <boost/json/value.hpp>
#include <functional>
#include <string>
#include <string_view>

namespace holdfast::workload {

struct AllowedKind {
  std::string_view kind, api_version;
  std::string_view pod_template{};  ///< its path; empty if the kind creates no pods
};

/// In the order in which they are applied.
inline constexpr std::array<AllowedKind, 13> kAllowedKinds{{{"ServiceAccount", "v1"},
                                                            {"NetworkPolicy", "networking.k8s.io/v1"},
                                                            {"Secret", "v1"},
                                                            {"ConfigMap", "v1"},
                                                            {"PersistentVolumeClaim", "v1"},
                                                            {"Service", "v1"},
                                                            {"Ingress", "networking.k8s.io/v1"},
                                                            {"PodDisruptionBudget", "policy/v1"},
                                                            {"StatefulSet", "apps/v1", "spec.template"},
                                                            {"Job", "batch/v1", "spec.template"},
                                                            {"CronJob", "batch/v1", "spec.jobTemplate.spec.template"},
                                                            {"Deployment", "apps/v1", "spec.template"},
                                                            {"HorizontalPodAutoscaler", "autoscaling/v2"}}};

/// The path of all containers in a pod template.
inline constexpr std::string_view kContainersPath = "spec.containers|initContainers.*";

/// Null if the object's kind is not allowed.
const AllowedKind* allowed_kind_of(const boost::json::value& object);
/// Null if the object creates no pods.
const boost::json::value& pod_template_of(const boost::json::value& object);
std::string name_of(const boost::json::value& object);
/// "Deployment/web".
std::string kind_and_name(const boost::json::value& object);
/// The object KIND/NAME, or null.
const boost::json::value& find_object(const boost::json::array& objects, std::string_view name);

/// `path` is keys with dots between them.
const boost::json::value& field_at(const boost::json::value& object, std::string_view path);

using FieldVisitor = std::function<void(const std::string& path, const boost::json::value& field)>;
/// Visits each field that matches `pattern`, in which `*` is any item or member and `a|b` is either key.
void visit_fields(const boost::json::value& object, std::string_view pattern, const FieldVisitor& visit,
                  const std::string& prefix = {});

/// True if `list` has `word` between its separators.
bool is_among(std::string_view word, std::string_view list, char separator = ' ');

}  // namespace holdfast::workload
