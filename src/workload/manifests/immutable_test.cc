#include "workload/manifests/immutable.h"

#include <gtest/gtest.h>

#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

std::string warning_about(const std::string& kind, const std::string& before, const std::string& after) {
  const auto objects = [&kind](const std::string& fields) {
    return boost::json::array(1, read_yaml_objects("{kind: " + kind + ", " + fields + "}").value().at(0).object);
  };
  const auto warnings = immutable_field_warnings(objects(after), {{1, objects(before)}});
  return warnings.empty() ? "" : warnings.front();
}

TEST(ImmutableFields, ChangesAreNamed) {
  const char* const small = "spec: {resources: {requests: {storage: 1G}}}";
  const char* const large = "spec: {resources: {requests: {storage: 1Gi}}}";
  const char* const cases[][4] = {
      {"Deployment", "spec: {selector: {matchLabels: {a: b}}}", "spec: {selector: {matchLabels: {a: c}}}",
       "matchLabels.a"},
      {"StatefulSet", "spec: {}", "spec: {serviceName: a}", "spec.serviceName"},
      {"StatefulSet", "spec: {podManagementPolicy: Parallel}", "spec: {}", "OrderedReady"},
      {"StatefulSet", "spec: {volumeClaimTemplates: [{metadata: {name: a, labels: {chart: v1}}}]}",
       "spec: {volumeClaimTemplates: [{metadata: {name: a, labels: {chart: v2}}}]}", "labels.chart"},
      {"Service", "spec: {}", "spec: {clusterIP: None}", "spec.clusterIP"},
      {"Service", "spec: {clusterIP: None}", "spec: {}", "spec.clusterIP"},
      {"PersistentVolumeClaim", small, large, "can expand"},
      {"PersistentVolumeClaim", large, small, "immutable"},
      {"ConfigMap", "immutable: true, data: {a: b}", "immutable: true, data: {a: c}", "data.a"}};
  for (const auto& each : cases)
    EXPECT_NE(warning_about(each[0], each[1], each[2]).find(each[3]), std::string::npos) << each[2];
}

TEST(ImmutableFields, DefaultsAndEqualQuantitiesAreNoChange) {
  EXPECT_EQ(
      warning_about(
          "StatefulSet",
          "spec: {volumeClaimTemplates: [{metadata: {name: a}, spec: {resources: {requests: {storage: 1.5Gi}}}}]}",
          "spec: {replicas: 3, podManagementPolicy: OrderedReady, volumeClaimTemplates: [{apiVersion: v1, "
          "metadata: {name: a, labels: {}}, spec: {volumeMode: Filesystem, resources: {requests: {storage: "
          "1610612736}}}}]}"),
      "");
  EXPECT_EQ(warning_about("Service", "spec: {clusterIP: 192.0.2.1}", "spec: {clusterIP: ''}"), "");
  EXPECT_EQ(warning_about("ConfigMap", "data: {a: b}", "immutable: true, data: {a: c}"), "");
}

}  // namespace
}  // namespace holdfast::workload
