#include "workload/databases/databases.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "base/file.h"
#include "base/hash.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

using Evidence = Database::Evidence;

sealed::ContainerSpec mounting(const std::string& name, const std::string& path,
                               std::vector<std::string> command = {}) {
  sealed::ContainerSpec out{name, Hash{}, std::move(command)};
  out.volumes[path] = "data";
  return out;
}

TEST(Databases, TheScriptsOfStoredStatementsStandForTheirEngines) {
  const auto stored =
      boost::json::parse(read_file(HOLDFAST_SOURCE_DIR "/tests/released/volumes-f1b85e0d.json").value());
  const std::vector<sealed::VolumeSpec> volumes = sealed::volumes_from_json(stored.as_array()).value();
  EXPECT_TRUE(is_postgres(volumes.at(0)) && is_mysql(volumes.at(1)));
  EXPECT_EQ(sealed::volumes_to_json(volumes), stored) << "the statement and its hash stay as they were signed";
  boost::json::array edited = stored.as_array();
  edited[0].at("save").at(2).as_string() += " ";
  EXPECT_FALSE(is_postgres(sealed::volumes_from_json(edited).value().at(0)));
}

TEST(Databases, ANewStatementNamesTheEngine) {
  const std::vector volumes{sealed::VolumeSpec{"data", {}, "db"}.as_database(sealed::VolumeSpec::Engine::mysql)};
  const std::string written = boost::json::serialize(sealed::volumes_to_json(volumes));
  EXPECT_EQ(written, R"([{"name":"data","method":"mysql","container":"db","ready":[],"needs":[],"timeout_s":3600}])");
  EXPECT_EQ(sealed::volumes_from_json(boost::json::parse(written).as_array()).value(), volumes);
}

TEST(Databases, AServerHasMoreEvidenceThanAToolThatMountsItsData) {
  sealed::WorkloadSpec spec{{mounting("tool", "/var/lib/postgresql/data", {"sleep", "inf"}),
                             mounting("db", "/var/lib/postgresql/data", {"sh", "-c", "exec postgres -p 5433"}),
                             mounting("web", "/uploads")}};
  spec.containers[1].environment["POSTGRES_PASSWORD_FILE"] = "/run/secrets/db";
  const std::vector<Database> found = find_databases(spec);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].evidence, Evidence::mount);
  EXPECT_EQ(found[1].evidence, Evidence::command);
  EXPECT_EQ(found[1].password, "$(cat $POSTGRES_PASSWORD_FILE)");
  spec.containers[0].read_only.insert("/var/lib/postgresql/data");
  spec.volumes.push_back(sealed::VolumeSpec{"data", {}, "db"}.as_database(sealed::VolumeSpec::Engine::postgresql));
  EXPECT_EQ(postgres_containers(spec), std::vector<std::string>{"db"});
  EXPECT_EQ(find_databases(spec).at(0).evidence, Evidence::declared);
}

TEST(Databases, AClientWithTheServersImageIsNoServer) {
  using Names = std::vector<std::string>;
  const std::string data = "/var/lib/postgresql/data";
  sealed::WorkloadSpec spec{{mounting("db", data), mounting("nightly", data), mounting("backup", data),
                             mounting("loop", data, {"sh", "-c", "pg_dump -h db shop"})}};
  spec.containers[1].environment["POSTGRES_HOST"] = "db";
  EXPECT_EQ(postgres_containers(spec), Names{"db"});
  EXPECT_EQ(find_databases(spec, {{"backup", {"postgres", {}, {"docker-entrypoint.sh", "postgres"}}}}).size(), 2U);
  // Two servers with one env_file stay two.
  spec.containers.resize(2);
  spec.containers[0].environment = spec.containers[1].environment;
  EXPECT_EQ(postgres_containers(spec), (Names{"db", "nightly"}));
  EXPECT_EQ(find_databases(spec, {{"nightly", {"postgres-backup-local", {}, {"/init.sh"}}}}).size(), 1U);
}

TEST(Databases, AnImageThatOnlyInheritsFromTheServersIsNoServer) {
  const std::string data = "/var/lib/postgresql/data";
  sealed::WorkloadSpec spec{{mounting("db", data), mounting("janitor", data)}};
  spec.containers[1].volumes[data] = "inherited";
  const ImageHints script{"own", {{"PG_MAJOR", "15"}}, {"docker-entrypoint.sh", "/start.sh"}};
  ImageHints janitor = script;
  janitor.has_only_own_volumes = true;
  const std::vector<Database> found = find_databases(spec, {{"db", script}, {"janitor", janitor}});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].container, "db");
  spec.volumes = {sealed::VolumeSpec{"data", {}, "db"}.as_database(sealed::VolumeSpec::Engine::postgresql),
                  {"inherited", sealed::VolumeSpec::Method::files}};
  EXPECT_EQ(postgres_containers(spec), std::vector<std::string>{"db"});
}

TEST(Databases, PgdataAloneDoesNotProveAServer) {
  sealed::WorkloadSpec spec{{mounting("db", "/srv")}};
  EXPECT_TRUE(find_databases(spec).empty());
  spec.containers[0].environment["PGDATA"] = "/srv/main";
  EXPECT_EQ(find_databases(spec).at(0).evidence, Evidence::mount);
  EXPECT_EQ(find_databases(spec, {{"db", {"own", {{"PG_MAJOR", "17"}}}}}).at(0).evidence, Evidence::command);
  spec.containers[0].runs_once = true;
  EXPECT_TRUE(find_databases(spec).empty());
}

TEST(Databases, MysqlUsesRootOnlyIfItsPasswordIsKnown) {
  sealed::WorkloadSpec spec{{mounting("db", "/var/lib/mysql")}};
  spec.containers[0].environment = {{"MYSQL_USER", "shop"}, {"MYSQL_PASSWORD", "a"}, {"MARIADB_ROOT_PASSWORD", "b"}};
  EXPECT_EQ(find_databases(spec).at(0).password, "$MARIADB_ROOT_PASSWORD");
  spec.containers[0].environment["MYSQL_RANDOM_ROOT_PASSWORD"] = "yes";
  EXPECT_EQ(find_databases(spec).at(0).user, "$MYSQL_USER");
}

}  // namespace
}  // namespace holdfast::workload
