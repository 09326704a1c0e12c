#include "workload/cluster/secrets.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "workload/manifests/secret_keys.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

/// One Deployment, whose container has `use`. The keys HOST and MODE are signed.
ClusterRelease release_with_secret(const std::string& keys,
                                   const std::string& use = "envFrom: [{secretRef: {name: env}}]") {
  const auto objects = read_yaml_objects("{kind: Deployment, spec: {template: {spec: {containers: [{image: web, " +
                                         use + "}]}}}}\n--- {metadata: {name: env}, stringData: {" + keys + "}}")
                           .value();
  ClusterRelease out;
  out.images["web"] = {};
  out.objects.push_back(objects[0].object);
  KeysBySecret listed;
  listed["env"] = {"HOST", "MODE"};
  add_secrets(out, boost::json::array(1, objects[1].object), listed).value();
  return out;
}

/// A script stands in for kubectl. Its `get` returns what was last applied.
class ClusterSecrets : public testing::Test {
 protected:
  ClusterSecrets() {
    kubectl_.program = root_.path() + "/kubectl";
    write_file(kubectl_.program,
               "#!/bin/sh\ncase \"$*\" in *' apply '*) cat >\"$0.json\";; esac; cat \"$0.json\" || true\n", 0700)
        .value();
  }

  void provide(const std::string& key, const std::string& value) {
    std::filesystem::create_directories(folder_ + "/env");
    write_file(folder_ + "/env/" + key, value, 0600).value();
  }
  void lose_folder() { std::filesystem::remove_all(folder_); }

  Result<void> deploy(const std::string& keys) {
    HF_TRY(const auto secrets,
           load_secrets(release_with_secret(keys), keys, folder_, kubectl_, [](const std::string&) {}));
    return apply_secrets(kubectl_, secrets);
  }
  NamedTexts saved(const std::string& keys) {
    return read_trustee_secrets(release_with_secret(keys), folder_).value().at("env");
  }

  /// The cluster's values, in the order of their keys.
  std::string after_steps(int count) {
    for (int i = 0; i < count; ++i) {
      now_ += std::chrono::seconds(1);
      EXPECT_TRUE(renewal_.step(
          kubectl_, folder_, nullptr, [](const std::string&) {}, now_));
    }
    std::string out;
    for (const auto& each : secret_values(kubectl_.objects({"get"}).value().at(0))) out += each.second + ";";
    return out;
  }

 private:
  TemporaryFolder root_ = TemporaryFolder::create(testing::TempDir()).value();
  std::string folder_ = root_.path() + "/secrets";
  Kubectl kubectl_;
  SecretRenewal renewal_;
  std::chrono::steady_clock::time_point now_;
};

TEST_F(ClusterSecrets, NamedKeysAreAwaitedAndTheTrusteesValuesWin) {
  provide("HOST", "own");
  EXPECT_FALSE(deploy("HOST: a, MODE: b, TOKEN: random"));
  provide("TOKEN", "t");
  ASSERT_TRUE(deploy("HOST: a, MODE: b, TOKEN: random"));
  EXPECT_EQ(after_steps(0), "own;b;t;");
  EXPECT_FALSE(saved("HOST: a, MODE: b").contains("MODE"));
  lose_folder();
  EXPECT_FALSE(deploy("HOST: a, MODE: b"));
  provide("TOKEN", "");
  EXPECT_TRUE(deploy("HOST: a, MODE: b, TOKEN: random")) << "a restart";
  EXPECT_EQ(after_steps(3), "own;b;t;");
  EXPECT_TRUE(deploy("HOST: a, MODE: c"));
  EXPECT_EQ(after_steps(0), "a;c;;");
}

TEST_F(ClusterSecrets, RenewalWaitsForTheFolderToSettleAndDeletesNothing) {
  ASSERT_TRUE(deploy("HOST: a, MODE: first"));
  ASSERT_TRUE(deploy("HOST: a, MODE: b"));
  provide("HOST", "own");
  EXPECT_EQ(after_steps(2), "a;b;");
  provide("TOKEN", "t");
  EXPECT_EQ(after_steps(2), "a;b;");
  EXPECT_EQ(after_steps(1), "own;b;t;");
  lose_folder();
  provide("TOKEN", "");
  provide("TOKEN.tmp", "half");
  provide("TOKEN~", "old");
  EXPECT_EQ(after_steps(3), "own;b;t;");
  provide("TOKEN", "new");
  EXPECT_EQ(after_steps(3), "own;b;new;");
}

TEST(SignedKeys, OnlyThoseThatAPodReadsReplaceIt) {
  const auto labels = [](const ClusterRelease& release) { return confine_release(release, "site", {}).templates; };
  const auto first = labels(release_with_secret("HOST: a, MODE: b, TOKEN: one"));
  EXPECT_EQ(first, labels(release_with_secret("MODE: b, HOST: a, TOKEN: two")));
  EXPECT_NE(first, labels(release_with_secret("HOST: a, MODE: c, TOKEN: one")));
  const std::string host = "env: [{name: A, valueFrom: {secretKeyRef: {name: env, key: HOST}}}]";
  const ClusterRelease narrow = release_with_secret("HOST: a, MODE: b, TOKEN: one", host);
  EXPECT_EQ(labels(narrow), labels(release_with_secret("HOST: a, MODE: c", host)));
  EXPECT_FALSE(trustee_secrets(narrow).at("env").is_required);
  const auto optional =
      release_with_secret("HOST: a, MODE: b, TOKEN: one", "envFrom: [{secretRef: {name: env, optional: true}}]");
  EXPECT_FALSE(trustee_secrets(optional).at("env").is_required);
}

}  // namespace
}  // namespace holdfast::workload
