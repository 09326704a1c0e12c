// holdfast doctor --workload
#include <fmt/format.h>

#include <boost/json.hpp>
#include <sstream>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/workloads/workload.h"
#include "ledger/modules/workloads.h"
#include "workdir/config/config.h"
#include "workload/canary_listener.h"

namespace holdfast::cli {
namespace {

/// Each finding begins with its check's name and a colon. Exits come first, because the log keeps only 64.
Result<std::vector<std::string>> collect_cluster_findings(Client& client, const std::string& path,
                                                          const std::string& listener) {
  const auto endpoint = server::Endpoint::parse(listener);
  const auto address = endpoint ? IpAddress::parse(endpoint->host) : std::nullopt;
  if (!endpoint || !address)
    return fail(Code::invalid, "cli.usage", "--listener", "expected IP-ADDRESS:PORT, such as 203.0.113.7:4444");
  Result<boost::json::value> response;
  const auto run_canaries = [&](const workload::Canary& canary) {
    fmt::print(stderr, "Running a canary on each node. This can take two minutes.\n");
    boost::json::object request;
    request["canary"] = {{"address", canary.address}, {"port", canary.port}, {"token", canary.token}};
    response = workload::parse_response(
        client.call("POST", path + "/output", boost::json::serialize(request), workload::json_body_headers()));
  };
  HF_TRY(std::vector<std::string> out, workload::listen_for_canaries(*address, endpoint->port, run_canaries));
  if (!response && out.empty()) return std::unexpected<Error>(response.error());
  if (!response || json_member(*response, "failed") == true) {
    out.push_back("canary: the check did not finish: " +
                  (response ? json_text(*response, "output") : response.error().text()));
    return out;
  }
  std::istringstream lines(json_string(*response, "output"));
  for (std::string line; std::getline(lines, line);) out.push_back(to_plain(line));
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

boost::json::array grade_cluster_findings(const std::vector<std::string>& findings, const std::string& listener) {
  struct Subject {
    std::string name, good, fix;
  };
  const bool is_complete = std::ranges::none_of(findings, [](const auto& each) { return each.starts_with("canary:"); });
  boost::json::array out;
  for (const Subject& subject :
       {Subject{"canary", "it ran on every node, in a pod's network and in the node's",
                "fix the cause, and run this again"},
        Subject{"exit", "nothing reached " + listener + " by TCP or UDP",
                "remove this route now; a suspension does not close it"},
        Subject{"drift", "the cluster matches the release in force",
                "remove what was added, and restart 'workload run' to apply the release again"}}) {
    const std::size_t before = out.size();
    for (const std::string& each : findings) {
      if (!each.starts_with(subject.name + ": ")) continue;
      out.push_back(boost::json::object{{"check", subject.name},
                                        {"grade", "BAD"},
                                        {"found", each.substr(subject.name.size() + 2)},
                                        {"mend", subject.fix}});
    }
    if (out.size() == before && is_complete)
      out.push_back(boost::json::object{{"check", subject.name}, {"grade", "ok"}, {"found", subject.good}});
  }
  return out;
}

}  // namespace

Result<boost::json::array> examine_workload(const ClientOptions& options, const std::string& name,
                                            const std::string& listener) {
  HF_CHECK(check_workload_name(name));
  HF_TRY(Client client, Client::create(options));
  const std::string path = "/v1/workloads/" + name;
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/workloads")));
  HF_TRY(const auto declared, workload::find_listed_workload(listed, name));
  if (json_text(declared, "runs_on") != "kubernetes") {
    return fail(Code::not_found, "workload.undeclared", name,
                "the agreement in force declares no such workload on Kubernetes");
  }
  HF_TRY(const auto findings, collect_cluster_findings(client, path, listener));
  boost::json::array logged, out = grade_cluster_findings(findings, listener);
  for (const std::string& each : findings) {
    if (logged.size() < ledger::kAttemptsPerEntryMax)
      logged.emplace_back(to_plain(each.substr(0, ledger::kAttemptBytesMax)));
  }
  const boost::json::object check{{"listener", listener}, {"findings", std::move(logged)}};
  const auto response = workload::parse_response(
      client.call("POST", path + "/checks", boost::json::serialize(check), workload::json_body_headers()));
  out.push_back(boost::json::object{
      {"check", "evidence"},
      {"grade", response ? "ok" : "BAD"},
      {"found", response ? fmt::format("this result is log entry {}", json_number(*response, "receipt"))
                         : "this result is not logged: " + response.error().text()}});
  return out;
}

}  // namespace holdfast::cli
