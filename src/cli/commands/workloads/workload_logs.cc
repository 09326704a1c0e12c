// holdfast workload logs
#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <memory>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "base/secret.h"
#include "cli/commands/orders/order.h"
#include "cli/commands/workloads/workload.h"
#include "workload/sandbox/output_log.h"

namespace holdfast::cli {
namespace {

struct WorkloadLogsOptions {
  std::string name, machine, pod, container, state;
  std::size_t lines = 200;
  bool is_previous = false;
  std::optional<std::uint64_t> ticket;
  ClientOptions client;
};

/// This also works while no instance runs.
Result<boost::json::object> read_local_output(Client& client, const WorkloadLogsOptions& options,
                                              const std::string& folder) {
  HF_TRY(const std::string output, workload::OutputLog(folder).read(options.lines, options.container));
  const Bytes salt = random_bytes(16);
  const boost::json::object read{{"digest", to_hex(sha256({salt, output}).view())}, {"size_bytes", output.size()}};
  HF_TRY(const auto response,
         workload::parse_response(client.call("POST", "/v1/workloads/" + options.name + "/log-reads",
                                              boost::json::serialize(read), workload::json_body_headers())));
  return boost::json::object{{"receipt", json_number(response, "receipt")}, {"salt", to_hex(salt)}, {"output", output}};
}

Result<boost::json::object> read_through_gateway(Client& client, const WorkloadLogsOptions& options) {
  boost::json::object wanted{{"lines", options.lines}, {"previous", options.is_previous}};
  if (!options.machine.empty()) wanted["machine"] = options.machine;
  if (!options.pod.empty()) wanted["pod"] = options.pod.substr(options.pod.starts_with("pod/") ? 4 : 0);
  if (!options.container.empty()) wanted["container"] = options.container;
  const auto response = client.call("POST", "/v1/workloads/" + options.name + "/output", boost::json::serialize(wanted),
                                    with_ticket(workload::json_body_headers(), options.ticket));
  if (!response && response.error().slug == "workload.instance.unknown" && !options.ticket) {
    return fail(
        Code::not_found, "workload.logs.none", options.name,
        response.error().what + ". Under runc, its machine keeps the output: run this there, with the same --state");
  }
  HF_TRY(const auto read, workload::parse_response(response));
  if (json_member(read, "failed") == true)
    return fail(Code::not_found, "workload.logs.none", json_text(read, "machine"), json_text(read, "output"));
  return boost::json::object{
      {"receipt", std::strtoull(std::string(response->header("holdfast-receipt")).c_str(), nullptr, 10)},
      {"salt", response->header("holdfast-salt")},
      {"payload", response->body},
      {"machine", json_text(read, "machine")},
      {"output", to_plain(json_string(read, "output"), "\n\t")}};
}

Result<int> print_workload_logs(const WorkloadLogsOptions& options, bool as_json) {
  HF_CHECK(check_workload_name(options.name));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/workloads")));
  HF_TRY(const auto declared, workload::find_listed_workload(listed, options.name));
  const bool is_cluster = json_text(declared, "runs_on") == "kubernetes";
  const std::string folder = choose_state_folder(options.state, options.client) + "/workloads/" + options.name;
  const bool is_local = !is_cluster && !options.ticket && options.machine.empty() && options.pod.empty() &&
                        !options.is_previous && (!options.state.empty() || access(folder.c_str(), R_OK) == 0);
  HF_TRY(const auto read,
         is_local ? read_local_output(client, options, folder) : read_through_gateway(client, options));
  if (as_json) {
    print_json(read);
    return exit_ok;
  }
  print_text(json_string(read, "output"));
  std::fflush(stdout);
  fmt::print(stderr, "This read{} is log entry {}.{}\n", is_local ? "" : " on " + json_text(read, "machine"),
             json_number(read, "receipt"), is_cluster && options.pod.empty() ? " --pod NAME prints a pod's log." : "");
  return exit_ok;
}

}  // namespace

void add_workload_logs(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadLogsOptions>();
  CLI::App* logs =
      add_command(group, session, "logs",
                  "Print a workload's output, as the trustee or under a ticket (recorded in the evidence log)",
                  "  sudo holdfast workload logs site --as oracle\n"
                  "  holdfast workload logs site --ticket 1041 --pod database-0 --as support-us",
                  [&session, options] { return print_workload_logs(*options, session.json); });
  logs->add_option("NAME", options->name, "Name of the workload")->required();
  logs->add_option("--ticket", options->ticket, "Number of an approved ticket; only the trustee needs none");
  logs->add_option("--lines,-n", options->lines, "Print only the last lines (default: 200; 0 prints all)")
      ->check(whole_number());
  logs->add_option("--pod", options->pod, "Pod in a cluster (default: print the events and the status of all pods)");
  logs->add_option("--container", options->container, "Print only this container's output");
  logs->add_flag("--previous", options->is_previous, "Print a pod's output from before its last restart");
  logs->add_option("--machine", options->machine, "Read the instance on this machine (default: any)");
  logs->add_option("--state", options->state, "State folder on this machine, as given to 'workload run'");
  add_client_options(*logs, options->client);
}

}  // namespace holdfast::cli
