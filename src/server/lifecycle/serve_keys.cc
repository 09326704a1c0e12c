#include "server/lifecycle/serve_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <thread>

#include "base/service_status.h"

namespace holdfast::cli {
namespace {

boost::json::object key_report_json(const keys::ServerReport& report) {
  boost::json::object out{{"root-keys", report.root_uri.empty() ? "file" : report.root_uri},
                          {"log-key", report.log_uri.empty() ? "file" : report.log_uri}};
  if (report.has_former_file_key) {
    out["rotation-due"] =
        "the root key was stored in a file before it moved into the token; run 'holdfast key rotate-root'";
  }
  if (!report.problem.empty()) out["problem"] = report.problem;
  return out;
}

}  // namespace

Result<std::unique_ptr<keys::ServerKeys>> open_server_keys(const server::Config& config, const server::AccessLog& log,
                                                           const KeyLoader& load_key) {
  const keys::ServerKeysOptions options{config.root_keys, config.log_key, load_key,
                                        [&log](std::string_view event, const std::string& what, bool is_urgent) {
                                          log.event(is_urgent ? server::LogLevel::error : server::LogLevel::warn, event,
                                                    what);
                                        }};
  auto opened = keys::ServerKeys::open(options);
  for (WaitStatus waiting; has_service_manager() && !opened && opened.error().code == Code::unavailable &&
                           pkcs11::is_token_error(opened.error());) {
    const std::string why = "waiting for the token: " + opened.error().text();
    if (waiting.set(why)) options.notice("keys.unavailable", why, true);
    std::this_thread::sleep_for(std::chrono::seconds(2));  // SIGTERM still ends the process at once
    opened = keys::ServerKeys::open(options);
  }
  if (!opened) return opened;
  const std::string name = (*opened)->signer().verifier().name();
  if (name == config.origin) return opened;
  return fail(Code::invalid, "cli.serve.origin", config.log_key,
              fmt::format("this key is named '{}', but the configuration's origin is '{}'; the two must match", name,
                          config.origin));
}

void ServerKeyMonitor::add_status(boost::json::object& status) const {
  status["keys"] = key_report_json(keys_.report());
  boost::json::array servers;
  for (const auto& [name, report] : keys_.cluster_reports()) {
    boost::json::object row{{"server", name}};
    for (const auto& [member, value] : key_report_json(report)) row[member] = value;
    servers.push_back(std::move(row));
  }
  if (!servers.empty()) status["servers-keys"] = std::move(servers);
}

void ServerKeyMonitor::add_statistics(std::vector<std::pair<std::string, std::uint64_t>>& statistics) const {
  const keys::ServerReport own = keys_.report();
  const auto servers = keys_.cluster_reports();
  statistics.emplace_back("keys_in_token", (own.root_uri.empty() ? 0 : 1) + (own.log_uri.empty() ? 0 : 1));
  statistics.emplace_back("keys_unavailable", own.problem.empty() ? 0 : 1);
  statistics.emplace_back("keys_rotation_due", own.has_former_file_key ? 1 : 0);
  statistics.emplace_back("servers_keys_unavailable", std::ranges::count_if(servers, [](const auto& each) {
                            return !each.second.problem.empty();
                          }));
}

}  // namespace holdfast::cli
