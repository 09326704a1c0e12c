#include "workload/client/compose/compose_release.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "workload/client/compose/compose_override.h"
#include "workload/client/compose/compose_port.h"
#include "workload/client/compose/compose_volumes.h"

namespace holdfast::workload {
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

TEST(Compose, OnlyAnAwaitedServiceIsATask) {
  const auto all = translated(
                       "'a': {'restart': 'on-failure', 'command': ['work'], 'depends_on': {'b': {'condition': "
                       "'service_completed_successfully'}}}, 'b': {'restart': 'on-failure:3', 'command': ['migrate']}")
                       .spec.containers;
  EXPECT_EQ(all[0].restart, sealed::Restart::on_failure);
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

/// `rendered` has the same services as Compose itself gives them.
ComposeRelease compared(const std::string& services, const std::string& rendered, const std::string& password) {
  ComposeProject project = project_of(services);
  project.rendered = project_of(rendered).model;
  project.values["PW"] = password;
  ComposeChoices choices;
  choices.secret_variables = {"PW"};
  return translate_compose(project, choices);
}

TEST(Compose, EachServiceKeepsItsOwnValueOfASecret) {
  const ComposeRelease release =
      compared("'a': {'environment': {'PW': '<PW>'}}, 'b': {'environment': {'URL': 'b:<PW>'}}",
               "'a': {'environment': {'PW': 'first-1\\n'}}, 'b': {'environment': {'URL': 'b:second-2'}}", "first-1\n");
  EXPECT_EQ(release.problems.lines(), Texts{});
  EXPECT_EQ(release.spec.containers[0].environment, (TextsByName{{"PW", "${PW}\n"}}));
  EXPECT_EQ(release.secret_values, (TextsByName{{"PW", "first-1\n"}, {"b.URL", "b:second-2"}}));
}

TEST(Compose, ADifferenceFromComposeIsRefusedOrNamed) {
  const Texts split =
      compared("'a': {'command': ['serve', '<PW>']}", "'a': {'command': ['serve', '-p', 'made-up']}", "-p made-up")
          .problems.lines();
  ASSERT_EQ(split.size(), 1U);
  EXPECT_TRUE(mentions(split[0], {"secret PW"}) && !mentions(split[0], {"made-up"})) << split[0];
  // This is "${PW:+on}" with an empty PW.
  const ComposeRelease unset = compared("'a': {'environment': {'PW': '<PW>', 'AUTH': 'on'}}",
                                        "'a': {'environment': {'PW': '', 'AUTH': ''}}", "");
  EXPECT_EQ(unset.problems.lines(), Texts{});
  EXPECT_TRUE(unset.notes.lines().at(0).starts_with("a: AUTH differs"));
}

TEST(Compose, ThePortComesFromRoutesPortsAndHealthChecks) {
  const auto port_of = [](const std::string& services, const std::string& image = "{}") {
    const WebPortGuess guess = guess_web_port(project_of(services), translated(services, {}, image));
    return guess.service + ":" + std::to_string(guess.port);
  };
  EXPECT_EQ(port_of("'a': {'ports': [{'target': 80}]}, 'b': {'labels': "
                    "{'traefik.http.services.b.loadbalancer.server.port': '2368'}}"),
            "b:2368");
  EXPECT_EQ(port_of("'a': {'labels': {'caddy': 'a.example', 'caddy.reverse_proxy': '{{upstreams 5006}}'}}"), "a:5006");
  EXPECT_EQ(port_of("'a': {'environment': {'VIRTUAL_HOST': 'a.example', 'VIRTUAL_PORT': '4000'}}"), "a:4000");
  const std::string checked = "'a': {'healthcheck': {'test': ['CMD', 'curl', 'http://localhost:9000/up']}}";
  EXPECT_EQ(port_of(checked), "a:9000");
  EXPECT_EQ(port_of(checked, "{'ExposedPorts': {'80/tcp': {}, '9000/tcp': {}}}"), "a:9000");
  EXPECT_EQ(port_of(checked + ", 'b': {'ports': [{'target': 5000}]}"), "b:5000");
}

TEST(Compose, AnOverrideIsSafeOnlyIfTheAppLosesNothing) {
  const auto override_of = [](const std::string& services) {
    return draft_override(project_of(services), translated(services));
  };
  const std::string socket = "'volumes': [{'type': 'bind', 'source': '/var/run/docker.sock', 'target': '/s'}]",
                    proxy = "'p': {'image': 'traefik:3', " + socket + "}, ",
                    fixed = "'a': {'networks': {'n': {'ipv4_address': '10.0.0.1'}}}, ";
  EXPECT_EQ(override_of("'a': {}").changes, Texts{});
  for (const std::string& services : Texts{"'a': {'image': 'containrrr/watchtower', " + socket + "}",
                                           proxy + "'a': {'labels': {'traefik.http.routers.a.rule': 'Host(`a`)'}}",
                                           fixed + "'b': {'command': ['10.0.0.12']}",
                                           "'a': {'ports': [{'target': 443}, {'target': 443, 'protocol': 'udp'}]}"}) {
    const ComposeOverride drafted = override_of(services);
    EXPECT_TRUE(drafted.is_safe && drafted.changes.size() == 1) << services;
  }
  for (const std::string& services :
       Texts{"'a': {'image': 'runner', " + socket + "}",
             proxy + "'a': {'labels': {'traefik.http.routers.a.rule': 'Host(`a`)', "
                     "'traefik.http.routers.a.middlewares': 'login'}}",
             fixed + "'b': {'command': ['10.0.0.1:80']}", "'a': {'ports': [{'target': 53, 'protocol': 'udp'}]}"})
    EXPECT_FALSE(override_of(services).is_safe) << services;
}

TEST(Compose, NoSettingIsDroppedInSilence) {
  for (const std::string setting :
       {"'privileged': true", "'from_the_future': 1", "'scale': 2", "'network_mode': 'host'",
        "'cap_add': ['NET_ADMIN']", "'build': {'context': '.'}", "'networks': {'n': {'ipv4_address': '10.0.0.1'}}",
        "'volumes': [{'type': 'volume', 'source': 'v', 'volume': {'subpath': 's'}}]"})
    EXPECT_EQ(translated("'a': {" + setting + "}").problems.lines().size(), 1U) << setting;
  for (const std::string setting : {"'ulimits': {'nproc': 1}", "'tty': true", "'labels': {'traefik.enable': 'true'}",
                                    "'environment': {'A': null, 'B': null}", "'networks': {'a': null, 'b': null}",
                                    "'tmpfs': ['/a:size=1m']", "'mem_limit': '67108864'"})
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
  EXPECT_EQ(repository_and_tag("docker.io/library/shop:1.0"), repository_and_tag("localhost/shop:1.0"));
  EXPECT_EQ(repository_and_tag("host:5000/shop"), std::pair(std::string("host:5000/shop"), std::string("latest")));
  EXPECT_EQ(repository_and_tag("shop@sha256:00").second, "");
  EXPECT_EQ(without_redundant_tag("host:5000/a:1@sha256:00"), "host:5000/a@sha256:00");
  EXPECT_EQ(without_redundant_tag("host:5000/a@sha256:00"), "host:5000/a@sha256:00");
  EXPECT_TRUE(is_loopback_registry("127.0.0.1:5000/a"));
  EXPECT_FALSE(is_loopback_registry("127.0.0.1.example/a"));
  EXPECT_FALSE(is_loopback_registry("localhost:1"));
}

}  // namespace
}  // namespace holdfast::workload
