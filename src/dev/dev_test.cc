#include <gtest/gtest.h>

#include <fstream>

#include "dev/app_agreement.h"
#include "dev/dev_config.h"
#include "dev/dev_coverage.h"
#include "dev/dev_mirror_draft.h"
#include "dev/trial.h"
#include "dev/watched.h"
#include "mirror/source/mapping.h"

namespace holdfast::dev {
namespace {

TEST(AppAgreement, OnlyTheSitesOwnHostBecomesTheLocalOne) {
  agreement::Workload declared;
  declared.name = "shop";
  declared.ports.emplace_back().https.emplace().hosts = {"shop.localhost", "shop.example"};
  sealed::WorkloadSpec spec;
  const std::string others = "a@shop.example smtp.shop.example myshop.example shop.example.org";
  spec.containers.emplace_back().environment = {{"URL", "https://shop.example/,shop.example"}, {"OTHERS", others}};
  const sealed::WorkloadSpec before = spec;
  EXPECT_EQ(use_local_host(spec, declared, "127.0.0.1 localhost shop.example # mine\n"), "");
  EXPECT_TRUE(spec == before);
  EXPECT_TRUE(use_local_host(spec, declared, "# 127.0.0.1 shop.example\n192.0.2.7 shop.example").ends_with(" in URL"));
  EXPECT_EQ(spec.containers[0].environment.at("URL"), "https://shop.localhost/,shop.localhost");
  EXPECT_EQ(spec.containers[0].environment.at("OTHERS"), others);
}

TEST(DevConfig, KeepsAnEditUnlessTheRunNeedsItsOwn) {
  const std::string previous = "listen: a\nconsole: b\n", wanted = "listen: c\nconsole: d\n";
  const std::string edited = "listen: a\nconsole: mine\ndata: elsewhere\n";
  const MergedConfig kept = merge_config(edited, previous, wanted, {});
  EXPECT_EQ(kept.text, "listen: c\nconsole: mine\ndata: elsewhere\n");
  EXPECT_EQ(merge_config(kept.text, kept.generated, wanted, {}).text, kept.text);
  const MergedConfig replaced = merge_config(edited, previous, wanted, {"console"});
  EXPECT_EQ(replaced.text, wanted + "data: elsewhere\n");
  EXPECT_EQ(replaced.replaced, std::vector<std::string>{"console"});
}

TEST(Watched, ReportsAFileOnceItIsNoLongerWritten) {
  const std::string path = testing::TempDir() + "/watched-" + std::to_string(getpid());
  Watched file(path);
  for (const char* part : {"a", "b"}) {
    std::ofstream(path, std::ios::app) << part;
    EXPECT_FALSE(file.changed());
  }
  EXPECT_TRUE(file.changed());
  EXPECT_FALSE(file.changed());
  std::filesystem::remove(path);  // Some editors do that before they save.
  EXPECT_FALSE(file.changed() || file.changed());
}

TEST(DevCoverage, AJoinedTableIsMappedIfItGivesAField) {
  mirror::Mapping mapping;
  mirror::CollectionMapping& actors = mapping.collections.emplace_back();
  actors.table = "actor";
  actors.joins = {{"t1", "user", "t1.id = t.user"}, {"t2", "site", "t2.id = t.site"}};
  actors.fields = {{"email", "lower(t1.email)"}};
  EXPECT_EQ(copied_tables(mapping), (std::set<std::string>{"actor", "user"}));
}

TEST(DevMirrorDraft, AsksForARootPasswordOnlyWhereMysqlLacksOne) {
  EXPECT_TRUE(advice_on_root_password("db", "mysql://wiki@127.0.0.1:3306/wiki").contains("set MYSQL_ROOT_PASSWORD"));
  EXPECT_EQ(advice_on_root_password("db", "mysql://root@127.0.0.1:3306/wiki"), "");
  EXPECT_EQ(advice_on_root_password("db", "postgres://wiki@127.0.0.1:5432/wiki"), "");
}

TEST(DevPlaces, AreOnlyOnThisMachine) {
  DevOptions options;
  options.listen = "0.0.0.0:8443";
  EXPECT_EQ(choose_places(options).error().slug, "cli.dev.loopback");
  options.listen = kAnyPort;
  EXPECT_EQ(choose_places(options).value().console_listen, kAnyPort);
}

TEST(DevOutput, ShowsARunningContainerOnlyWhenItExits) {
  const std::string path = testing::TempDir() + "/output-" + std::to_string(getpid());
  std::string printed;
  DevOutput output({.print = [&](std::string_view line) { printed += std::string(line) + "\n"; }});
  std::ofstream(path) << "T web: before\n";
  output.follow(path);
  std::ofstream(path, std::ios::app) << "T web: GET /\nT mirror: copied\n";
  output.print_containers(false);
  EXPECT_EQ(printed, "  mirror | copied\n");
  std::ofstream(path, std::ios::app) << "T web: [exited with code 1]\n";
  output.print_containers(false);
  EXPECT_EQ(printed, "  mirror | copied\n  web | GET /\n  web | [exited with code 1]\n");
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace holdfast::dev
