#include "workload/client/confined_mirror.h"

#include <gtest/gtest.h>

#include "workload/client/evident_secrets.h"
#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

class ConfinedMirror : public ::testing::Test {
 protected:
  using Words = std::vector<std::string>;
  ConfinedMirror() {
    for (const char* name : {"db", "app", "storage"}) {
      given.spec.containers.push_back({name, Hash{}});
      given.spec.containers.back().network.is_bridged = true;
      given.spec.containers.back().volumes["/data"] = name;
    }
    given.spec.containers[0].environment = {{"POSTGRES_USER", "shop"}, {"POSTGRES_PASSWORD_FILE", "/run/secrets/db"}};
    given.spec.containers[2].environment = {{"MINIO_ROOT_USER", "s3"}, {"MINIO_ROOT_PASSWORD", "${S3}"}};
    given.spec.containers[2].templates.insert("environment.MINIO_ROOT_PASSWORD");
    given.spec.volumes.push_back({"app", sealed::VolumeSpec::Method::files});
    given.spec.volumes.push_back(
        sealed::VolumeSpec{"db", {}, "db"}.as_database(sealed::VolumeSpec::Engine::postgresql));
  }

  /// Returns the error's text.
  std::string add(const std::string& source, const std::string& erase = "by hand", const std::string& stores = "") {
    MirrorTerms terms{"/absent/mirror.yaml",
                      "mirror: 1\nsource: " + source + (stores.empty() ? "" : "\nstores: " + stores) +
                          "\ncollections:\n  users: {table: users, subject: t.id, fields: {password: t.password}, "
                          "people: {erase: " +
                          erase + "}}\n"};
    terms.warn = [](std::string_view) {};
    terms.image_of = [](std::size_t) {
      ImageConfig image;
      image.command = {"docker-entrypoint.sh", "postgres"};
      return image;
    };
    result = given;
    Result<void> added = add_confined_mirror(terms, result);
    if (added) added = sealed::check_spec(result.spec);
    return added ? "" : added.error().text();
  }

  WorkloadFile given, result;
};

TEST_F(ConfinedMirror, GetsTheSecretsAndVolumesThatItsMappingNeeds) {
  given.spec.containers[1].volumes["/data/avatars/large"] = "large";
  ASSERT_EQ(add("postgres://db/shop", "{url: 'http://app:3000/{id}', token-file: keys/token}",
                "{a: {folder: /data/avatars/}, b: {s3: 'http://storage:9000/b'},"
                " c: {s3: 'https://s3.example/c', credentials-file: /run/secrets/aws}}"),
            "");
  const sealed::ContainerSpec& added = result.spec.containers.back();
  EXPECT_EQ(added.all_secrets(), (std::set<std::string>{"S3", "aws", "db", "token"}));
  EXPECT_EQ(added.volumes.at("/data"), "app");
  EXPECT_EQ(added.volumes.at("/data/avatars/large"), "large");
  EXPECT_TRUE(added.read_only.empty());
  EXPECT_EQ(result.spec.volumes.at(1).needs, (Words{"db", "storage"}));
  EXPECT_EQ(result.spec.volumes.at(2).name, "app");
  EXPECT_TRUE(find_evident_secrets(result.spec).empty());
  ASSERT_EQ(add("postgres://db/shop", "{url: 'http://app/{id}?token=made-up', token-file: /volumes/app/token}"), "");
  EXPECT_TRUE(result.spec.containers.back().read_only.contains("/volumes/app"));
  EXPECT_EQ(find_evident_secrets(result.spec).size(), 1U);
}

TEST_F(ConfinedMirror, TakesThePasswordOfMysqlThatFitsItsUser) {
  sealed::ContainerSpec& server = given.spec.containers[0];
  server.command = {"mariadbd", "--port=3307"};
  server.environment = {{"MYSQL_ROOT_PASSWORD_FILE", "/run/secrets/old"},
                        {"MARIADB_ROOT_PASSWORD_FILE", "/run/secrets/root"},
                        {"MYSQL_USER", "shop"},
                        {"MYSQL_PASSWORD_FILE", "/run/secrets/app"}};
  const auto password = [this](const std::string& source) {
    const std::string error = add(source);
    return error.empty() ? result.spec.containers.back().environment.at("MYSQL_PWD") : error;
  };
  EXPECT_EQ(password("mariadb://db/shop"), "${root}");
  EXPECT_EQ(result.spec.containers.back().environment.at("MYSQL_TCP_PORT"), "3307");
  EXPECT_EQ(result.spec.containers[0], server);
  EXPECT_EQ(password("mysql://shop@db/shop"), "${app}");
  EXPECT_EQ(password("mysql://reader@db/shop"), "${mirror-password}");
  EXPECT_NE(password("mysql://db/shop?password-file=x").find("remove the password"), std::string::npos);
  EXPECT_NE(password("mysql://db/shop?socket=/run/x").find("container as the host"), std::string::npos);
  server.environment["MYSQL_RANDOM_ROOT_PASSWORD"] = "1";
  EXPECT_NE(password("mysql://db/shop").find("name a user"), std::string::npos);
}

TEST_F(ConfinedMirror, ChangesOnlyACommandThatTakesOptions) {
  const auto is_changed = [this](const Words& command, const char* source = "postgres://shop@db/shop") {
    given.spec.containers[0].command = command;
    EXPECT_EQ(add(source), "");
    return result.spec.containers[0].command != command;
  };
  EXPECT_TRUE(is_changed({}));
  EXPECT_TRUE(is_changed({"docker-entrypoint.sh", "-p", "5433"}));
  EXPECT_EQ(result.spec.containers.back().environment.at("PGPORT"), "5433");
  EXPECT_FALSE(is_changed({"sh", "-c", "exec /usr/bin/postgres"}));
  EXPECT_FALSE(is_changed({"su", "postgres", "-c", "start"}));
  EXPECT_FALSE(is_changed({}, "postgres://reader@db/shop"));
  EXPECT_EQ(result.spec.containers.back().all_secrets(), std::set<std::string>{"mirror-password"});
  EXPECT_FALSE(is_changed({}, "postgres://shop@db.example/shop"));
  EXPECT_EQ(result.spec.volumes.at(1).method, sealed::VolumeSpec::Method::none);
}

TEST_F(ConfinedMirror, RefusesACopyOfASecretUnlessItIsAName) {
  given.secret_values = {{"WEAK", "password"}, {"KEY", "made/up\n"}};
  EXPECT_EQ(add("postgres://db/shop"), "");
  EXPECT_NE(add("postgres://db/shop  # made/up").find("secret KEY"), std::string::npos);
}

TEST_F(ConfinedMirror, ListsAllThatCannotWorkInside) {
  const std::string text = add("postgres://shop:made-up@localhost/shop", "{program: [app, '{id}']}",
                               "{a: {folder: /data/a}, b: {folder: /srv}, c: {s3: 'http://minio/c'}}");
  for (const char* part : {"remove the password", "own container", "app's programs", "/volumes/app/a or",
                           "/srv is in no volume", "no container 'minio'", "credentials-file"})
    EXPECT_NE(text.find(part), std::string::npos) << text;
  EXPECT_EQ(text.find("made-up"), std::string::npos);
}

}  // namespace
}  // namespace holdfast::workload
