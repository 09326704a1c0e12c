// holdfast workload snapshot
#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/json_access.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/progress.h"

namespace holdfast::cli {
namespace {

struct WorkloadSnapshotOptions {
  std::string name;
  bool only_lists = false;
  ClientOptions client;
};

/// The server forgets the request at a restart, so only a new snapshot of each machine counts as a success.
Result<boost::json::array> await_snapshots(Client& client, const std::string& path, std::uint64_t newest_before) {
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    HF_TRY(const auto listed, parse_response(client.call("GET", path)));
    const boost::json::array &machines = json_items(listed, "machines"), &all = json_items(listed, "snapshots");
    if (machines.empty()) {
      return fail(Code::conflict, "workload.snapshot.unreachable", "",
                  "a gateway of this workload is not running; 'holdfast workload list' shows the instances");
    }
    if (std::ranges::any_of(machines, [](const auto& each) { return json_text(each, "last") == "pending"; })) continue;
    boost::json::array out;
    for (const boost::json::value& each : machines) {
      const std::string machine = json_text(each, "machine");
      const auto* const found = std::ranges::find_if(all, [&](const auto& snapshot) {
        return json_text(snapshot, "machine") == machine && json_number(snapshot, "snapshot") > newest_before;
      });
      if (found == all.end() || json_text(each, "last") == "failed") {
        return fail(Code::conflict, "workload.snapshot.failed", machine,
                    "the snapshot failed, and the earlier ones are kept. The gateway on that machine has printed the "
                    "reason");
      }
      out.push_back(*found);
    }
    return out;
  }
}

Result<int> take_workload_snapshot(const WorkloadSnapshotOptions& options, bool as_json) {
  HF_CHECK(check_workload_name(options.name));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto workloads, parse_response(client.call("GET", "/v1/workloads")));
  HF_CHECK(find_listed_workload(workloads, options.name));
  const std::string path = "/v1/workloads/" + options.name + "/snapshots";
  HF_TRY(const auto listed, parse_response(client.call("GET", path)));
  boost::json::array snapshots = json_items(listed, "snapshots");
  if (!options.only_lists) {
    HF_CHECK(client.call("POST", path));
    if (!as_json)
      fmt::print(stderr, "Waiting for the gateway. The snapshot continues if you interrupt this command.\n");
    HF_TRY(snapshots, await_snapshots(client, path, snapshots.empty() ? 0 : json_number(snapshots[0], "snapshot")));
  }
  if (as_json) {
    print_json(boost::json::object{{"workload", options.name}, {"snapshots", std::move(snapshots)}});
    return exit_ok;
  }
  if (snapshots.empty()) print_line("The store has no snapshot of this workload.");
  for (const boost::json::value& each : snapshots) {
    print_line(fmt::format("snapshot {}: {}, version {} on {}, {}{}", json_number(each, "snapshot"),
                           json_text(each, "at"), json_number(each, "version"), json_text(each, "machine"),
                           size_text(json_number(each, "size_bytes")),
                           json_member(each, "final") == true ? ", for a handover" : ""));
  }
  return exit_ok;
}

}  // namespace

void add_workload_snapshot(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadSnapshotOptions>();
  CLI::App* command =
      add_command(group, session, "snapshot", "Save a workload's data now, or list its snapshots (trustee only)",
                  "  holdfast workload snapshot site --as oracle\n"
                  "  holdfast workload snapshot site --list --as oracle",
                  [&session, options] { return take_workload_snapshot(*options, session.json); });
  command->add_option("NAME", options->name, "Name of the workload")->required();
  command->add_flag("--list", options->only_lists, "List the stored snapshots, and take none");
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
