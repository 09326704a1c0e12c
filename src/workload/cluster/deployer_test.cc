#include "workload/cluster/deployer.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "base/file.h"
#include "base/json_access.h"
#include "workload/cluster/jobs.h"
#include "workload/manifests/environment.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/hooks.h"
#include "workload/manifests/key_order.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

std::string document_of(const std::string& kind, const std::string& name, const std::string& rest,
                        const std::string& annotations = "") {
  const auto* const allowed = std::ranges::find(kAllowedKinds, kind, &AllowedKind::kind);
  return fmt::format("--- {{apiVersion: {}, kind: {}, metadata: {{name: {}, annotations: {{{}}}}}, {}}}\n",
                     allowed->api_version, kind, name, annotations, rest);
}

constexpr const char* kPodSpec =
    "spec: {replicas: 1, template: {spec: {containers: [{image: app, "
    "envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: keys}}]}]}}}";

std::string job_with(const std::string& name, const std::string& events = "", const std::string& more = "") {
  return document_of("Job", name, kPodSpec, "helm.sh/hook: '" + events + "', " + more);
}

std::string app_at(int level) {
  return document_of("ConfigMap", "settings", fmt::format("data: {{LEVEL: '{}'}}", level)) +
         document_of("Secret", "keys", fmt::format("stringData: {{KEY: '{}'}}", level)) +
         document_of("Deployment", "web", kPodSpec) + document_of("StatefulSet", "db", kPodSpec) +
         document_of("PersistentVolumeClaim", "data", "spec: {}",
                     "helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded");
}

std::string chart_at(int level) {
  return app_at(level) + job_with("seed", "post-install") + job_with("credit") +
         job_with("migrate", "pre-upgrade", "helm.sh/hook-delete-policy: hook-succeeded");
}

ClusterRelease release_from(const std::string& yaml) {
  ClusterRelease out;
  out.images["app"] = {};
  const auto objects = read_yaml_objects(yaml).value();
  for (const LocatedObject& each : objects) out.objects.push_back(each.object);
  return out;
}

class Rollouts : public testing::Test {
 protected:
  Rollouts() {
    setup.kubectl = {root_.path() + "/kubectl", root_.path() + "/cluster", root_.path(), "site"};
    write_file(setup.kubectl.program,
               "#!/bin/sh\nexec /usr/bin/python3 -BIS " HOLDFAST_SOURCE_DIR
               "/src/workload/cluster/fake_kubectl.py \"$@\"\n",
               0700)
        .value();
    setup.secrets_folder = root_.path() + "/secrets";
    setup.registry.skopeo = "/bin/true";
    setup.registry.list_archives = [] { return std::vector<std::string>(); };
    setup.notify = [](const std::string& text) { fmt::print("{}\n", text); };
    setup.fetch_manifests = [this](const std::string& hash) -> Result<std::string> { return documents_.at(hash); };
    empty_cluster();
  }

  void empty_cluster() { write_file(setup.kubectl.kubeconfig, R"({"objects": {}, "started": ""})", 0600).value(); }
  boost::json::value cluster() const { return boost::json::parse(read_file(setup.kubectl.kubeconfig).value()); }
  boost::json::value live(const std::string& path) const { return field_at(cluster(), "objects." + path); }
  void put(const boost::json::value& object) const { setup.kubectl.apply(boost::json::array(1, object)).value(); }
  AdmissionRecord record() const { return AdmissionRecord::load(setup.kubectl).value(); }

  /// Runs a new deployer. Returns the names of what started pods, and then the status.
  std::string restart(int steps = 12, const RunLimits& limits = {}, bool may_change = true) {
    const std::size_t before = json_string(cluster(), "started").size();
    Deployer deployer(setup);
    deployer.recover().value();
    while (steps-- > 0 && !is_among(deployer.status(), "ready failed")) deployer.step(spec_, limits, may_change);
    return json_string(cluster(), "started").substr(before).append(deployer.status());
  }

  Hash sign(const std::string& yaml) {
    const ClusterRelease release = release_from(yaml);
    const std::string document = release.encode();
    spec_.cluster = release.spec(document);
    const Hash hash = spec_.hash("site");
    documents_[to_hex(hash.view())] = document;
    return hash;
  }

  std::string deploy(const std::string& yaml, int steps = 12) {
    sign(yaml);
    return restart(steps);
  }

  void deploy_without_history(const std::string& yaml) {
    const Hash hash = sign(yaml);
    const ConfinedRelease whole = confine_release(release_from(yaml), "site", hash);
    setup.kubectl.apply(whole.objects).value();
    AdmissionRecord old;
    old.ready = to_hex(hash.view());
    old.releases[old.ready] = {whole.images, whole.templates};
    boost::json::value stored = old.object("site"),
                       state = boost::json::parse(json_string(field_at(stored, "data.state")));
    state.as_object().erase("history");
    object_at(stored, "data")["state"] = boost::json::serialize(state);
    put(stored);
    install_admission(setup.kubectl).value();
  }

  ClusterSetup setup;

 private:
  TemporaryFolder root_ = TemporaryFolder::create(testing::TempDir()).value();
  sealed::WorkloadSpec spec_;
  std::map<std::string, std::string> documents_;
};

TEST(KeyOrder, ReplacesNoPodEvenAfterAnUnsortedRelease) {
  const auto written = [](const std::string& data, const std::string& container) {
    return release_from(document_of("ConfigMap", "settings", "data: {" + data + "}") +
                        document_of("StatefulSet", "db",
                                    "spec: {template: {spec: {containers: [{" + container +
                                        ", envFrom: [{configMapRef: {name: settings}}]}]}}}"));
  };
  const auto labels = [](ClusterRelease release, const ClusterRelease& in_force) {
    settle_key_order(release.objects, in_force.objects);
    return confine_release(release, "site", {}).templates;
  };
  const ClusterRelease first = written("b: two, a: one", "name: db, image: app");
  const ClusterRelease second = written("a: one, b: two", "image: app, name: db");
  EXPECT_EQ(labels(first, {}), labels(second, {}));
  EXPECT_EQ(labels(second, first), confine_release(first, "site", {}).templates);
  EXPECT_NE(labels(written("a: one, b: new", "image: app, name: db"), first), labels(second, first));
}

TEST_F(Rollouts, NothingRepeatsAfterACrashAWithdrawalOrARestore) {
  ASSERT_EQ(deploy(chart_at(1)), "db credit web seed ready");
  EXPECT_EQ(deploy(chart_at(2), 1), "migrate rolling-out");
  EXPECT_EQ(restart(), "db web ready");
  EXPECT_TRUE(live("Job/migrate").is_null());
  Deployer(setup).remove_all().value();
  EXPECT_EQ(deploy(chart_at(3)), "db migrate web ready");
  const auto saved = completed_jobs(setup.kubectl, record(), {}).value();
  empty_cluster();
  restart(1, {true, {}, true, saved});
  EXPECT_EQ(restart(), "ready");
}

TEST_F(Rollouts, AFailedMigrationChangesNothingEvenAcrossAHold) {
  deploy(app_at(1), 1);
  const auto state = [this] {
    return boost::json::array{live("Deployment/web"), live("ConfigMap/settings"), live("Secret/keys")};
  };
  const auto before = state();
  EXPECT_EQ(
      deploy(app_at(2) + job_with("a", "pre-upgrade", "outcome: Failed, helm.sh/hook-delete-policy: hook-failed") +
             job_with("b", "pre-upgrade")),
      "a failed");
  EXPECT_TRUE(live("Job/a").is_null());
  EXPECT_EQ(live("Secret/" + secret_copy_name("keys") + ".data.KEY"), "Mg==");
  restart(1, {true});
  EXPECT_EQ(live("Deployment/web.spec.replicas"), 0);
  EXPECT_EQ(restart(), "failed");
  EXPECT_EQ(state(), before);
  EXPECT_TRUE(record().admits(label_of(pod_template_of(before[0]), kTemplateLabel)));
}

TEST_F(Rollouts, AReleaseWaitsForItsSnapshotAndHoldsUpNoHandover) {
  deploy(app_at(1), 1);
  sign(app_at(2) + job_with("migrate", "pre-upgrade"));
  EXPECT_EQ(restart(2, {}, false), "pending");
  restart(1, {true}, false);
  EXPECT_EQ(live("Deployment/web.spec.replicas"), 0);
  restart(1, {}, false);
  EXPECT_EQ(live("Deployment/web.spec.replicas"), 1);
  EXPECT_EQ(live("ConfigMap/settings.data.LEVEL"), "1");
  EXPECT_EQ(restart(), "migrate db web ready");
}

TEST_F(Rollouts, AFailedInstallationContinuesAfterItsLastSuccess) {
  const std::string first = job_with("a", "post-install") + document_of("Service", "web", "spec: {}");
  const std::string both = "post-install,pre-upgrade";
  ASSERT_EQ(deploy(app_at(1) + first + job_with("b", both, "outcome: Failed")), "db web a b failed");
  EXPECT_TRUE(record().services.empty());
  EXPECT_EQ(deploy(app_at(2) + first + job_with("b", both)), "db web b ready");
  EXPECT_TRUE(record().services.contains("web"));
}

TEST_F(Rollouts, ACorrectedConfigMapReachesTheHookThatFailedOnIt) {
  deploy(app_at(1) + job_with("a", "pre-install", "outcome: Failed"), 1);
  EXPECT_EQ(deploy(app_at(2) + job_with("a", "pre-install"), 1), "a rolling-out");
  EXPECT_EQ(live("ConfigMap/settings.data.LEVEL"), "2");
}

TEST_F(Rollouts, AnEarlierBuildsJobsDoNotRunAgain) {
  deploy_without_history(chart_at(1));
  EXPECT_EQ(restart(), "ready");
  empty_cluster();
  deploy_without_history(chart_at(1));
  EXPECT_EQ(deploy(chart_at(2)), "migrate db web ready");
}

TEST_F(Rollouts, AReleaseLeavesCronRunsAndAutoscalersAlone) {
  const std::string more =
      document_of("CronJob", "billing", fmt::format("spec: {{jobTemplate: {{{}}}}}", kPodSpec)) +
      document_of("HorizontalPodAutoscaler", "web", "spec: {scaleTargetRef: {kind: Deployment, name: web}}");
  deploy(app_at(1) + more, 1);
  boost::json::value run = live("CronJob/billing.spec.jobTemplate"), web = live("Deployment/web");
  run.as_object()["kind"] = "Job";
  object_at(run, "metadata")["name"] = "run";
  object_at(run, "metadata.annotations")["outcome"] = "Running";
  object_at(web, "spec")["replicas"] = 12;
  put(run);
  put(web);
  EXPECT_EQ(deploy(app_at(2) + more), "db web ready");
  EXPECT_EQ(live("Deployment/web.spec.replicas"), 12);
  EXPECT_TRUE(record().admits(label_of(live("Job/run"), kTemplateLabel)));
  EXPECT_FALSE(record().admits(label_of(pod_template_of(web), kTemplateLabel)));
  object_at(run, "metadata.annotations").clear();
  put(run);
  EXPECT_FALSE(retire_replaced(setup.kubectl, record(), false).value().admits(label_of(run, kTemplateLabel)));
}

TEST(JobForecast, FollowsPhasesWeightsAndNames) {
  const auto weighted = [](const char* name, const std::string& weight) {
    return job_with(name, "pre-install, Pre-Upgrade", "helm.sh/hook-weight: '" + weight + "'");
  };
  const std::string more = weighted("a", "10") + weighted("b", "+9") + weighted("c", "3x") + weighted("d", "-1");
  const auto listed = [&more](const ClusterRelease& before) {
    std::string out;
    for (const auto& each : forecast_jobs(before, release_from(chart_at(2) + more)))
      out += json_string(each, "job") + ":" + json_string(each, "runs") + " ";
    return out;
  };
  EXPECT_EQ(listed({}), "d:yes c:yes migrate:if-upgrading b:yes a:yes credit:yes seed:yes ");
  EXPECT_EQ(listed(release_from(chart_at(1) + more)),
            "d:yes c:yes migrate:yes b:yes a:yes credit:if-unfinished seed:if-installing ");
}

TEST(RepeatedNames, EachReferenceKeepsItsValue) {
  const auto entries = [](const std::string& list) {
    return json_items(read_yaml_objects("env: [" + list + "]").value().at(0).object, "env");
  };
  EXPECT_EQ(without_repeated_names(entries("{name: A, value: unused}, {name: A, value: one}, "
                                           "{name: B, value: '$(A) $$(A) $(C) $(A'}, {name: A, value: '$(A)+'}, "
                                           "{name: C, value: '$(A)'}")),
            entries("{name: HOLDFAST_ENV_1, value: one}, {name: B, value: '$(HOLDFAST_ENV_1) $$(A) $(C) $(A'}, "
                    "{name: A, value: '$(HOLDFAST_ENV_1)+'}, {name: C, value: '$(A)'}"));
  EXPECT_EQ(find_optional_repeat(entries("{name: A}, {name: A, valueFrom: {secretKeyRef: {optional: true}}}")), "A");
}

}  // namespace
}  // namespace holdfast::workload
