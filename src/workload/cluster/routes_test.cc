#include "workload/cluster/routes.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "workload/manifests/checks.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/ingress.h"
#include "workload/manifests/services.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::workload {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

ClusterRelease with_services(const std::string& more) {
  const auto objects = read_yaml_objects(R"(
--- {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {clusterIP: 192.0.2.1, ports: [{port: 80}]}}
--- {apiVersion: v1, kind: Service, metadata: {name: api},
     spec: {clusterIP: None, selector: {app: api}, ports: [{name: http, port: 81}]}}
)" + more);
  ClusterRelease out;
  for (const LocatedObject& each : objects.value()) out.objects.push_back(each.object);
  return out;
}

std::string ingress(const std::string& name, const std::string& spec) {
  return "--- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: " + name + "}, spec: {" + spec +
         "}}\n";
}

constexpr const char* kToWeb = "{service: {name: web, port: {number: 80}}}";
constexpr const char* kToApi = "{service: {name: api, port: {name: http}}}";

std::string rule(const char* host, const char* path, const char* type = "Prefix", const char* backend = kToWeb) {
  return fmt::format(R"(rules: [{{host: "{}", http: {{paths: [{{path: "{}", pathType: {}, backend: {}}}]}}}}])", host,
                     path, type, backend);
}

TEST(Routes, SeveralIngressesResolveToAddresses) {
  const ClusterRelease release = with_services(
      ingress("a", rule("a.example", "/api/", "Prefix", kToApi) + ", defaultBackend: " + kToWeb) +
      ingress("b", rule("a.example", "/api/", "Exact")) +
      ingress("c", rule("*.example", "/s/*", "ImplementationSpecific")) + ingress("d", rule("*.example", "/s")));
  ASSERT_TRUE(check_release(release, "site"));
  boost::json::array applied = applied_objects(release);
  ASSERT_EQ(applied.size(), 3U);
  EXPECT_EQ(field_at(applied.back(), "spec.selector.app"), "api");
  object_at(applied.back(), "spec").emplace("clusterIP", "192.0.2.2");
  const std::vector<HttpRoute> routes = routes_from_json(routes_to_json(resolve_routes(applied, release)));
  std::string text;
  for (const HttpRoute& each : routes)
    text += fmt::format("{}{}{} {}\n", each.host, each.path, each.is_exact ? "=" : "", each.address.text(each.port));
  EXPECT_EQ(text,
            "a.example/api 192.0.2.2:81\na.example/api/= 192.0.2.1:80\n*.example/s 192.0.2.1:80\n"
            " 192.0.2.1:80\na.example 192.0.2.1:80\n");
  EXPECT_EQ(service_addresses(applied, release).at("api"), "192.0.2.2");
  EXPECT_FALSE(has_dropped_port(applied, routes));
  object_at(applied.front(), "spec").erase("ports");
  EXPECT_TRUE(has_dropped_port(applied, routes));
}

TEST(Routes, AServiceThatStaysHeadlessKeepsItsCompanion) {
  ClusterRelease release = with_services("");
  const boost::json::array live = applied_objects(release);
  object_at(release.objects.back(), "spec").erase("clusterIP");
  keep_headless(release, live);
  EXPECT_EQ(applied_objects(release), live);
}

TEST(Routes, AnUnsupportedRuleIsNamed) {
  const auto refusal = [](const std::string& spec) {
    const auto checked = check_release(with_services(ingress("a", rule("", "/")) + ingress("b", spec)), "site");
    return checked ? "" : checked.error().what;
  };
  for (const char* host : {"A.example", "a.example:443", "192.0.2.1", "*", "a.*.example", "a b"})
    EXPECT_THAT(refusal(rule(host, "/")), HasSubstr("Ingress/b: spec.rules[0].host: ")) << host;
  for (const char* path : {"", "a", "/a b", "/a;", "/a\\n", "/a/..", "//", "/%2f", "/*"})
    EXPECT_THAT(refusal(rule("", path)), HasSubstr("paths[0].path: ")) << path;
  EXPECT_THAT(refusal(rule("", "/v[12](/|$)(.*)", "ImplementationSpecific")), HasSubstr("regular expressions"));
  EXPECT_THAT(refusal(rule("", "/", "exact")), HasSubstr("pathType"));
  EXPECT_THAT(refusal(rule("", "/", "Prefix", kToApi)), HasSubstr("Ingress/a sends the same requests"));
  EXPECT_THAT(refusal("defaultBackend: {service: {name: wbe, port: {number: 80}}}"), HasSubstr("no Service/wbe"));
  EXPECT_THAT(refusal("defaultBackend: {resource: {name: bucket}}"), HasSubstr("expected 'service'"));
}

TEST(Routes, ACatchAllExpressionIsAPrefixUnlessItIsRewritten) {
  const char* const cases[][2] = {{"/a(/|$)(.*)", "/a"}, {"/a/b/.*", "/a/b"}, {"/(.*)", "/"}, {"/?(.*)", "/"}};
  for (const auto& each : cases) {
    ClusterRelease release = with_services(ingress("a", rule("", each[0], "ImplementationSpecific")));
    EXPECT_EQ(read_ingresses(release.objects).routes.at(0).path, each[1]);
    object_at(release.objects.back(), "metadata.annotations")["nginx.ingress.kubernetes.io/rewrite-target"] = "/$2";
    EXPECT_THAT(read_ingresses(release.objects).problems.at("Ingress/a").at(0).why, HasSubstr("rewrites"));
    EXPECT_FALSE(check_release(with_services(ingress("a", rule("", each[0], "Exact"))), "site"));
  }
}

TEST(Routes, AnHttpsPortNeedsARouteOrAService) {
  const ClusterRelease release = with_services(ingress("a", rule("*.example", "/")));
  EXPECT_TRUE(check_services(release, {{"front", 3000, {"a.example"}}, {"api", 81}}));
  EXPECT_FALSE(check_services(release, {{"front", 3000, {"a.b.example", "example"}}}));
  EXPECT_FALSE(check_services(release, {{"front", 3000}}));
  EXPECT_THAT(routing_warnings(release, {{"web", 80, {"a.example"}}, {"api", 81, {"b.example"}}}),
              ElementsAre(HasSubstr("each of the ports web, api")));
  EXPECT_THAT(routing_warnings(release, {{"web", 80, {"a.test"}}}), ElementsAre(HasSubstr("*.example gets no")));
  EXPECT_THAT(routing_warnings(release, {{"front", 80, {"a.example", "a.test"}}}),
              ElementsAre(HasSubstr("rule for a.test")));
}

TEST(Routes, AnIngressWithAccessControlIsRefused) {
  const auto is_accepted = [](const char* annotation, const char* value) {
    ClusterRelease release = with_services(ingress("a", rule("a.example", "/")));
    object_at(release.objects.back(), "metadata.annotations")[annotation] = value;
    return check_services(release, {{"front", 3000, {"a.example"}}}).has_value();
  };
  EXPECT_FALSE(is_accepted("nginx.ingress.kubernetes.io/auth-type", "basic"));
  EXPECT_FALSE(is_accepted("nginx.ingress.kubernetes.io/whitelist-source-range", "192.0.2.0/24"));
  EXPECT_FALSE(is_accepted("traefik.ingress.kubernetes.io/router.middlewares", "default-login@kubernetescrd"));
  EXPECT_FALSE(is_accepted("nginx.ingress.kubernetes.io/server-snippet", "location /admin { deny all; }"));
  EXPECT_TRUE(is_accepted("nginx.ingress.kubernetes.io/proxy-body-size", "8m"));
  EXPECT_TRUE(is_accepted("cert-manager.io/cluster-issuer", "letsencrypt"));
}

TEST(Routes, APolicyThatAdmitsOnlyPodsIsNamed) {
  const auto warnings = [](const std::string& spec) {
    const std::string pods = "--- {kind: Deployment, spec: {template: {metadata: {labels: {app: api}}}}}\n";
    return routing_warnings(with_services(pods + "--- {kind: NetworkPolicy, spec: {" + spec + "}}"), {{"api", 81}})
        .size();
  };
  for (const char* spec : {"podSelector: {}", "ingress: [{from: [{namespaceSelector: {}}]}]",
                           "podSelector: {matchExpressions: [{key: app, operator: Exists}]}"})
    EXPECT_EQ(warnings(spec), 1U) << spec;
  for (const char* spec : {"policyTypes: [Egress], egress: [{}]", "ingress: [{ports: [{port: 81}]}]",
                           "ingress: [{from: [{ipBlock: {}}]}]", "podSelector: {matchLabels: {app: database}}"})
    EXPECT_EQ(warnings(spec), 0U) << spec;
}

std::string policy_warnings(const std::string& spec) {
  const ClusterRelease release = with_services(R"(
--- {kind: Service, metadata: {name: app}, spec: {selector: {app: a}, ports: [{port: 80, targetPort: http}, {port: 9}]}}
--- {kind: Deployment, spec: {template: {metadata: {labels: {app: a}}, spec: {
     volumes: [{secret: {secretName: holdfast}}], containers: [{ports: [{name: http, containerPort: 8080}]}]}}}}
--- {kind: NetworkPolicy, spec: {)" + spec + "}}");
  return fmt::format("{}", fmt::join(routing_warnings(release, {{"app", 80}}), "\n"));
}

TEST(Routes, APolicyMustAdmitThePodsOwnPort) {
  const auto warnings = [](const std::string& port) { return policy_warnings("ingress: [{ports: [{" + port + "}]}]"); };
  for (const char* port : {"port: 80", "port: metrics", "port: 8080, protocol: UDP"})
    EXPECT_THAT(warnings(port), HasSubstr("the pod's port 8080")) << port;
  for (const char* port : {"port: 8080", "port: http", "port: 8000, endPort: 9000", "protocol: TCP"})
    EXPECT_EQ(warnings(port), "") << port;
}

TEST(Routes, APolicyMustAllowDnsAndTheVault) {
  const auto warnings = [](const std::string& rules) {
    return policy_warnings("ingress: [{}], egress: [" + rules + "]");
  };
  const std::string dns = "{to: [{namespaceSelector: {}}], ports: [{port: 53, protocol: UDP}]}, ";
  for (const char* rules : {"{ports: [{port: 53}]}", "{to: [{podSelector: {}}]}"})
    EXPECT_THAT(warnings(rules), HasSubstr("block DNS")) << rules;
  for (const char* rules : {"{ports: [{port: 5432}]}", "{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [198.18.0.0/15]}}]}"})
    EXPECT_THAT(warnings(dns + rules), HasSubstr("block the vault")) << rules;
  for (const char* rules : {"{ports: [{port: 443}]}", "{to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}}]}"})
    EXPECT_EQ(warnings(dns + rules), "") << rules;
}

}  // namespace
}  // namespace holdfast::workload
