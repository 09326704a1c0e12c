#include "workload/https/nginx_config.h"

#include <gtest/gtest.h>

#include <sstream>

namespace holdfast::workload {
namespace {

HttpRoute route(const std::string& host, const std::string& path, std::uint16_t port, bool is_exact = false) {
  return {host, path, is_exact, IpAddress::from_v4(0x0a000001), port};
}

HttpsSite example_site() { return {{{"git.example"}, {"https://cdn.example"}}, {{"git.example", {}}}, {}, {}, 3000}; }

bool has(const HttpsSite& site, std::string_view text) {
  return nginx_config(site, 1).value().find(text) != std::string::npos;
}

TEST(NginxConfig, OrdersRoutesByHostThenLengthThenType) {
  const std::vector routes{route("", "", 7),
                           route("", "/long/path", 6),
                           route("*.example", "/a/b/c", 5),
                           route("git.example", "/", 4),
                           route("git.example", "/a/", 3),
                           route("git.example", "/a", 2, true),
                           route("git.example", "/a/b", 1),
                           route("other.example", "/", 9)};
  const auto ports = [&routes](const std::string& host) {
    std::string out;
    for (const HttpRoute& each : routes_of_host(routes, host)) out += std::to_string(each.port);
    return out;
  };
  EXPECT_EQ(ports("git.example"), "1234567");
  EXPECT_EQ(ports("www.example"), "567");
  EXPECT_EQ(ports("a.git.example"), "67");
  EXPECT_EQ(ports("example"), "67");
}

TEST(NginxConfig, OnlyAHostWithoutRoutesLeadsToTheApp) {
  HttpsSite site = example_site();
  site.routes = {route("other.example", "/", 80)};
  EXPECT_TRUE(has(site, "default app;"));
  EXPECT_FALSE(has(site, "other.example"));
  site.routes.push_back(route("git.example", "/api/", 80));
  EXPECT_FALSE(has(site, "default app;"));
  EXPECT_TRUE(has(site, R"x("~^/api(?:/|\z)" service_10.0.0.1_80;)x"));
}

TEST(NginxConfig, BrowsersReportOnlyOnRequest) {
  HttpsSite site = example_site();
  EXPECT_FALSE(has(site, "/.holdfast/report") || has(site, "$blocked_origin"));
  site.reports_origins = true;
  EXPECT_TRUE(has(site, "; report-uri /.holdfast/report"));
}

TEST(NginxConfig, OnlyThePortsWithTheTermsKnowOfStaff) {
  HttpsSite with_paths = example_site(), for_staff = example_site();
  with_paths.browser.staff_paths = {"/a\"$"};
  for_staff.browser.is_staff = true;
  EXPECT_FALSE(has(example_site(), "staff") || has(with_paths, "auth_request") || has(for_staff, "$is_staff_path"));
  EXPECT_TRUE(has(with_paths, R"x((?:a|%(?:25)*[46]1)(?:\x22|%(?:25)*22)(?:\x24|%(?:25)*24))x"));
  EXPECT_TRUE(has(for_staff, "auth_request /"));
}

TEST(NginxConfig, APathStaysText) {
  HttpsSite site = example_site();
  site.routes = {route("", "/a\";}\n$b\\.*\xff", 80, true)};
  EXPECT_TRUE(has(site, R"("~^/a\x22\x3b\x7d\x0a\x24b\x5c\x2e\x2a\xff\z" )"));
}

TEST(NginxConfig, RefusesNamesThatAreNotPlain) {
  for (const std::string name : {"a;b", "a b", "$host", "*.example", "a\"", "a\n", "../a"}) {
    HttpsSite with_host = example_site(), with_origin = example_site(), with_certificate = example_site();
    with_host.browser.hosts.push_back(name);
    with_origin.browser.origins.push_back("https://" + name);
    with_certificate.certificates[name] = {};
    EXPECT_FALSE(nginx_config(with_host, 1) || nginx_config(with_origin, 1) || nginx_config(with_certificate, 1))
        << name;
  }
}

TEST(NginxConfig, ALongListFitsIntoTheParser) {
  HttpsSite site = example_site();
  site.browser.origins.assign(32, "https://" + std::string(253, 'a'));
  site.browser.staff_paths = {"/" + std::string(199, 'a'), "/" + std::string(199, '$')};
  std::istringstream lines(nginx_config(site, 1).value());
  for (std::string line; std::getline(lines, line);) EXPECT_LT(line.size(), 4000U);
}

TEST(NginxConfig, ConnectionsFollowTheDescriptorLimitWithinBoundedMemory) {
  EXPECT_NE(nginx_config(example_site(), 2, 65'536).value().find("worker_connections 65472;"), std::string::npos);
  EXPECT_NE(nginx_config(example_site(), 2, 1U << 30).value().find("worker_connections 131072;"), std::string::npos);
}

TEST(NginxConfig, RefusesRedirectTargetsThatAreNotAnApps) {
  for (const char* target : {"", "://", "https://", "x-safari-https://", "web+a://", "1a://", "a$b://", "a://b"}) {
    HttpsSite site = example_site();
    site.browser.app_redirects = {target};
    EXPECT_FALSE(nginx_config(site, 1)) << target;
  }
}

TEST(BrowserPolicy, IsNarrowedByIsolationOrALostRedirectTarget) {
  const agreement::BrowserPolicy plain{{"a"}, {}}, isolated{{"a"}, {}, false, true},
      with_app{{"a"}, {}, false, false, {"loopback"}};
  EXPECT_TRUE(is_narrowed(plain, isolated) && is_narrowed(with_app, plain));
  EXPECT_FALSE(is_narrowed(isolated, plain) || is_narrowed(plain, with_app) || is_narrowed({}, isolated));
}

TEST(BrowserPolicy, IsNarrowedByTheTermsForStaffEvenIfReportOnly) {
  const agreement::BrowserPolicy plain{{"a"}, {}, true}, with_path{{"a"}, {}, true, false, {}, {"/admin"}},
      for_staff{{"a"}, {}, true, false, {}, {}, true};
  EXPECT_TRUE(is_narrowed(plain, with_path) && is_narrowed(plain, for_staff));
  EXPECT_FALSE(is_narrowed(with_path, plain) || is_narrowed({}, with_path) || is_narrowed({}, for_staff));
}

TEST(BrowserPolicy, IsNarrowedByALostNameOrByEnforcement) {
  const agreement::BrowserPolicy listed{{"a"}, {"https://b"}}, alone{{"a"}, {}}, reporting{{"a"}, {}, true};
  EXPECT_TRUE(is_narrowed(listed, alone));
  EXPECT_TRUE(is_narrowed(reporting, listed));
  EXPECT_TRUE(is_narrowed(reporting, {{"c"}, {}, true}));
  EXPECT_FALSE(is_narrowed(alone, listed));
  EXPECT_FALSE(is_narrowed(listed, reporting));
}

}  // namespace
}  // namespace holdfast::workload
