#include "workload/client/compose/compose_release.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "workload/client/compose/compose_volumes.h"

namespace holdfast::cli {
namespace {

using Texts = std::vector<std::string>;
using TextsByName = std::map<std::string, std::string>;

/// `services` is JSON with single quotes, and <NAME> for a marker.
ComposeProject project_of(const std::string& services) {
  const std::string text =
      replace_every(replace_every(replace_every(services, "'", "\""), "<", kMarkerStart), ">", kMarkerEnd);
  return {boost::json::parse("{\"services\": {" + text + "}}"), "/absent/shop", {{"PW", "made-up-7Kq"}}};
}

ComposeRelease translated(const std::string& services, const std::set<std::string>& secrets = {},
                          const std::string& image = "{}") {
  const ComposeProject project = project_of(services);
  ComposeChoices choices;
  choices.secret_variables = secrets;
  ServiceImages images;
  for (const auto& each : running_services(project))
    images[each.first].config = boost::json::parse(replace_every(image, "'", "\""));
  return translate_compose(project, choices, images);
}

TEST(Compose, ACommandKeepsTheEntryPoint) {
  const auto all = translated(
                       "'a': {'command': ['-x']}, 'b': {'entrypoint': ['own']}, 'c': {'entrypoint': [''], 'command': "
                       "['ls']}, 'd': {'command': []}",
                       {}, "{'Entrypoint': ['start'], 'Cmd': ['serve']}")
                       .spec.containers;
  EXPECT_EQ(all[0].command, (Texts{"start", "-x"}));
  EXPECT_EQ(all[1].command, Texts{"own"});
  EXPECT_EQ(all[2].command, Texts{"ls"});
  EXPECT_EQ(all[3].command, Texts{});
}

TEST(Compose, AHealthCheckInheritsFromTheImage) {
  const auto all = translated("'a': {'healthcheck': {'timeout': '1m30s'}}, 'b': {'healthcheck': {'disable': true}}", {},
                              "{'Healthcheck': {'Test': ['CMD-SHELL', 'ok'], 'Interval': 1500000000, 'Retries': 7}}")
                       .spec.containers;
  EXPECT_EQ(all[0].health, (sealed::HealthCheck{{"/bin/sh", "-c", "ok"}, 2, 90, 0, 5, 7}));
  EXPECT_TRUE(all[1].health.command.empty());
}

TEST(Compose, AServerIsNoTask) {
  const auto all =
      translated("'a': {'restart': 'on-failure'}, 'b': {'restart': 'on-failure:3', 'command': ['migrate']}", {},
                 "{'ExposedPorts': {'80/tcp': {}}}")
          .spec.containers;
  EXPECT_FALSE(all[0].is_task());
  EXPECT_TRUE(all[1].is_task());
}

TEST(Compose, SecretsBecomeReferences) {
  const ComposeRelease release = translated(
      "'a': {'environment': {'URL': '$x:<PW>@db', 'PW': 'made-up-7Kq', 'KEY': 'first-1'}}, 'b': {'environment': "
      "{'KEY': 'second-2'}}",
      {"PW", "KEY"});
  EXPECT_EQ(release.problems.lines(), Texts{});
  EXPECT_EQ(release.spec.containers[0].environment,
            (TextsByName{{"URL", "$$x:${PW}@db"}, {"PW", "${PW}"}, {"KEY", "${a.KEY}"}}));
  EXPECT_EQ(release.secret_values, (TextsByName{{"PW", "made-up-7Kq"}, {"a.KEY", "first-1"}, {"b.KEY", "second-2"}}));
}

TEST(Compose, ACopyOfASecretIsRefusedUnlessItIsAPublicName) {
  const Texts lines =
      translated(
          "'a': {'environment': {'A': '<PW>', 'B': 'x made-up-7Kq'}, 'command': ['a', 'made-up-7Kq'], 'user': '<PW>'}",
          {"PW"})
          .problems.lines();
  EXPECT_EQ(lines.size(), 3U);
  for (const std::string& line : lines) EXPECT_FALSE(mentions(line, {"7Kq"}));
  const ComposeRelease weak =
      translated("'a': {'environment': {'DB_USER': 'webshop', 'DB_PASS': 'webshop'}}", {"DB_PASS"});
  EXPECT_EQ(weak.problems.lines(), Texts{});
  EXPECT_EQ(weak.notes.lines().size(), 1U);
}

TEST(Compose, NoSettingIsDroppedInSilence) {
  for (const std::string setting :
       {"'privileged': true", "'from_the_future': 1", "'scale': 2", "'network_mode': 'host'",
        "'cap_add': ['NET_ADMIN']", "'build': {'context': '.'}", "'networks': {'n': {'ipv4_address': '10.0.0.1'}}",
        "'volumes': [{'type': 'volume', 'source': 'v', 'volume': {'subpath': 's'}}]"})
    EXPECT_EQ(translated("'a': {" + setting + "}").problems.lines().size(), 1U) << setting;
  for (const std::string setting :
       {"'ulimits': {'nproc': 1}", "'tty': true", "'labels': {'traefik.enable': 'true'}",
        "'environment': {'A': null, 'B': null}", "'networks': {'a': null, 'b': null}", "'tmpfs': ['/a:size=1m']"})
    EXPECT_EQ(translated("'a': {" + setting + "}").notes.lines().size(), 1U) << setting;
}

TEST(Compose, FoldersBecomeVolumesThatCannotBeConfused) {
  const std::string first = "'a': {'volumes': [{'type': 'bind', 'source': './data/app', 'target': '/data/'}]}";
  EXPECT_EQ(translated(first, {}, "{'Volumes': {'/data/inner': {}, '/cache': {}}}").spec.containers[0].volumes,
            (TextsByName{{"/data", "data-app"}, {"/cache", "a-cache"}}));
  for (const char* other : {"./data-app", "./data", ".", "./absent.conf"})
    EXPECT_EQ(
        translated(first + ", 'b': {'volumes': [{'type': 'bind', 'target': '/b.conf', 'source': '" + other + "'}]}")
            .problems.lines()
            .size(),
        1U)
        << other;
}

TEST(Compose, OnlyAServerGetsTheCommandsForPostgres) {
  const std::string services =
      "'backup': {'command': ['pg_dump', '-U', 'postgres']}, 'db': {'command': ['-c', 'fsync=on']}";
  Texts notes;
  const std::string text = draft_saved_volumes(
      project_of(services),
      translated(services, {},
                 "{'Entrypoint': ['entrypoint.sh'], 'Env': ['PG_MAJOR=18', 'PGDATA=/pg/18'], 'Volumes': {'/pg': {}}}"),
      notes);
  EXPECT_TRUE(mentions(text, {"db-pg: {save: postgresql, container: db}"}) && text.ends_with("backup-pg: files\n"))
      << text;
}

TEST(Compose, ImageReferences) {
  EXPECT_EQ(without_redundant_tag("host:5000/a:1@sha256:00"), "host:5000/a@sha256:00");
  EXPECT_EQ(without_redundant_tag("host:5000/a@sha256:00"), "host:5000/a@sha256:00");
  EXPECT_TRUE(is_loopback_registry("127.0.0.1:5000/a"));
  EXPECT_FALSE(is_loopback_registry("127.0.0.1.example/a"));
  EXPECT_FALSE(is_loopback_registry("localhost:1"));
}

}  // namespace
}  // namespace holdfast::cli
