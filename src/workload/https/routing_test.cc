// The real nginx evaluates the generated routes, and responds with the backend that it chose.
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>

#include "base/file.h"
#include "base/process.h"
#include "workload/https/nginx_config.h"

namespace holdfast::workload {
namespace {

void replace_each(std::string& text, const std::string& from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
}

TEST(NginxRouting, MatchesPathsAsKubernetesDoes) {
  const IpAddress service = IpAddress::from_v4(0x7f000001);
  const HttpsSite site{{{"a.example", "b.example", "other"}, {}},
                       {{"a.example", {}}, {"b.example", {}}, {"other", {}}},
                       {{"a.example", "/api", false, service, 1},
                        {"a.example", "/api", true, service, 2},
                        {"a.example", "/api/v1.0/", false, service, 3},
                        {"a.example", "/\";$a", true, service, 4},
                        {"*.example", "/static", false, service, 5},
                        {"b.example", "/", false, IpAddress::parse("::1").value_or(service), 6}},
                       {},
                       80};
  const TemporaryFolder folder = TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  std::string config = "master_process off;" + nginx_config(site, 1).value();
  replace_each(config, kExposedFolder, folder.path());
  replace_each(config, "ssl_certificate ", "# ");
  replace_each(config, " ssl http2 proxy_protocol", "");
  replace_each(config, "proxy_pass http://$backend;", "return 200 $backend;");
  ASSERT_TRUE(make_folder(folder.path() + nginx_file::kWritable) && write_file(folder.path() + "/conf", config));
  const Command command{{find_program("nginx", "nginx").value(), "-e", "stderr", "-c", folder.path() + "/conf"}};
  const pid_t nginx = spawn(command, STDIN_FILENO, STDERR_FILENO).value();

  const std::vector<std::pair<std::string, std::string>> expected{
      {"a.example/api", "_2 200"},      {"A.example:8443/api?x", "_2 200"}, {"a.example/api/", "_1 200"},
      {"a.example/apiary", "404"},      {"a.example/API", "404"},           {"a.example/api%0a", "404"},
      {"a.example/api/v1.0", "_3 200"}, {"a.example/api/v1.0/x", "_3 200"}, {"a.example/api/v1x0", "_1 200"},
      {"a.example/%22;$a", "_4 200"},   {"a.example/static/x", "_5 200"},   {"b.example/static/x", "_6 200"},
      {"other/api", "app 200"},         {"c.example/static", "421"}};
  for (const auto& [url, end] : expected) {
    const Command curl{{find_program("curl", "curl").value(), "--silent", "--retry", "5", "--retry-all-errors",
                        "--write-out", " %{http_code}", "--unix-socket", folder.path() + nginx_file::kListener,
                        "http://" + url}};
    const std::string response = read_output(curl, "").value_or("no response");
    ASSERT_TRUE(response.ends_with(end)) << url << ": " << response;
  }
  kill(nginx, SIGKILL);
  wait_for_exit(nginx);
}

}  // namespace
}  // namespace holdfast::workload
