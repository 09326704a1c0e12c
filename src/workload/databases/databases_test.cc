#include "workload/databases/databases.h"

#include <gtest/gtest.h>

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

TEST(Databases, TheSignedCommandsAreThoseOfRelease060) {
  const sealed::VolumeSpec volume = with_postgres_commands({"data"});
  EXPECT_EQ(to_hex(sha256({volume.restore_when[2], volume.save[2], volume.restore[2]}).view()),
            "441b59cd1a867b8c41562496f1c8bcca30e36b148745df2a6e006a5b9fa6a4a3")
      << "an edit would leave the volumes of signed releases unrecognised";
}

TEST(Databases, TheSignedCommandsForMysqlAreThoseOfRelease070) {
  const sealed::VolumeSpec volume = with_mysql_commands({"data"});
  EXPECT_EQ(to_hex(sha256({volume.restore_when[2], volume.save[2], volume.restore[2]}).view()),
            "db9f741bf69de47d63706b719dfab57f3ab457a74603884011f80e4c90a71bbb")
      << "an edit would leave the volumes of signed releases unrecognised";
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
  spec.volumes.push_back(with_postgres_commands({"data", {}, "db"}));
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
