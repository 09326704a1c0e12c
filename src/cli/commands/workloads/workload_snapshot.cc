// holdfast workload snapshot
#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "audit/report/custody_text.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/progress.h"

namespace holdfast::cli {
namespace {

struct WorkloadSnapshotOptions {
  std::string name;
  bool only_lists = false, tests = false, checks_pieces = false;
  ClientOptions client;
};

/// Returns the list once no machine is pending.
Result<boost::json::value> await_machines(Client& client, const std::string& path, bool is_test) {
  Progress progress(is_test ? "testing" : "stored", is_test ? "" : std::string(kBytesUnit), std::nullopt);
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    HF_TRY(boost::json::value listed, workload::parse_response(client.call("GET", path)));
    if (json_items(listed, "machines").empty()) {
      return fail(Code::conflict, "workload.snapshot.unreachable", "",
                  "a gateway of this workload is not running; 'holdfast workload list' shows the instances");
    }
    std::uint64_t stored = 0;
    bool is_pending = false;
    for (const boost::json::value& each : json_items(listed, "machines")) {
      stored += json_number(each, "stored_bytes");
      is_pending = is_pending ||
                   (is_test ? json_text(json_member(each, "test"), "result") : json_text(each, "last")) == "pending";
    }
    if (!is_pending) return listed;
    progress.update(stored, stored);
  }
}

/// The server forgets the request at a restart, so only a new snapshot of each machine counts as a success.
Result<boost::json::array> await_snapshots(Client& client, const std::string& path, std::uint64_t newest_before) {
  HF_TRY(const auto listed, await_machines(client, path, false));
  const boost::json::array& all = json_items(listed, "snapshots");
  boost::json::array out;
  for (const boost::json::value& each : json_items(listed, "machines")) {
    const std::string machine = json_text(each, "machine");
    const auto* const found = std::ranges::find_if(all, [&](const auto& snapshot) {
      return json_text(snapshot, "machine") == machine && json_number(snapshot, "snapshot") > newest_before;
    });
    if (found != all.end() && json_member(*found, "marked") == true) {
      return fail(Code::conflict, "workload.snapshot.marked", machine,
                  fmt::format("snapshot {} is kept but marked, because data may be missing or torn; the gateway on "
                              "that machine has printed why, and what to do",
                              json_number(*found, "snapshot")));
    }
    if (found == all.end() || json_text(each, "last") == "failed") {
      return fail(
          Code::conflict, "workload.snapshot.failed", machine,
          "the snapshot failed, and the earlier ones are kept. The gateway on that machine has printed the reason");
    }
    out.push_back(*found);
  }
  return out;
}

Result<int> test_newest_snapshot(Client& client, const std::string& path, bool as_json) {
  HF_CHECK(client.call("POST", path + "?check=restore"));
  HF_TRY(const auto listed, await_machines(client, path, true));
  boost::json::array tests;
  for (const boost::json::value& each : json_items(listed, "machines")) {
    boost::json::object test = json_object(each, "test");
    const std::string machine = json_text(each, "machine"), result = json_text(test, "result");
    if (result == "failed") {
      return fail(Code::conflict, "workload.snapshot.test", machine,
                  fmt::format("snapshot {} failed its test. The gateway on that machine has printed the reason",
                              json_number(test, "snapshot")));
    }
    if (result != "passed") {
      return fail(Code::conflict, "workload.snapshot.untestable", machine,
                  "a new release or a stop has interrupted the test, so repeat it. If it lacked a good snapshot or "
                  "free space, the gateway on that machine has printed that");
    }
    std::vector<std::string> untested;
    for (const boost::json::value& word : json_items(test, "untested")) untested.push_back(to_plain(json_string(word)));
    if (!as_json) {
      const boost::json::array& all = json_items(listed, "snapshots");
      const auto* const tested = std::ranges::find(all, json_number(test, "snapshot"),
                                                   [](const auto& one) { return json_number(one, "snapshot"); });
      const std::string gaps = tested == all.end() ? "" : report::snapshot_gaps_text(*tested);
      print_line(fmt::format("snapshot {} passed on {}{}. Not tested: {}", json_number(test, "snapshot"), machine,
                             json_member(test, "proven") == true
                                 ? ", and is proven: the restored data equals what was saved, and the app started"
                                 : ", but is NOT PROVEN: the app started, and the gateway has printed what is unknown",
                             fmt::join(untested, ", ")));
      if (!gaps.empty()) print_line("  " + gaps);
    }
    test["machine"] = machine;
    tests.push_back(std::move(test));
  }
  if (as_json) print_json(boost::json::object{{"tests", std::move(tests)}});
  return exit_ok;
}

Result<int> take_workload_snapshot(const WorkloadSnapshotOptions& options, bool as_json) {
  HF_CHECK(check_workload_name(options.name));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto workloads, workload::parse_response(client.call("GET", "/v1/workloads")));
  HF_CHECK(workload::find_listed_workload(workloads, options.name));
  const std::string path = "/v1/workloads/" + options.name + "/snapshots";
  if (options.tests) return test_newest_snapshot(client, path, as_json);
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", path)));
  boost::json::array snapshots = json_items(listed, "snapshots");
  if (!options.only_lists) {
    HF_CHECK(client.call("POST", path + (options.checks_pieces ? "?check=pieces" : "")));
    if (!as_json)
      fmt::print(stderr,
                 "Waiting for the gateway, and for any migration to end. The snapshot continues if you interrupt this "
                 "command.\n");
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
                           json_member(each, "final") == true    ? ", for a handover"
                           : json_member(each, "marked") == true ? ", MARKED: files may be missing or torn"
                                                                 : ""));
    if (const std::string gaps = report::snapshot_gaps_text(each); !gaps.empty()) print_line("  " + gaps);
  }
  return exit_ok;
}

}  // namespace

void add_workload_snapshot(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadSnapshotOptions>();
  CLI::App* command = add_command(group, session, "snapshot",
                                  "Save a workload's data now, or list or test its snapshots (trustee only)",
                                  "  holdfast workload snapshot site --as oracle\n"
                                  "  holdfast workload snapshot site --list --as oracle",
                                  [&session, options] { return take_workload_snapshot(*options, session.json); });
  command->add_option("NAME", options->name, "Name of the workload")->required();
  command->add_flag("--list", options->only_lists, "List the stored snapshots, and take none");
  command
      ->add_flag("--test", options->tests,
                 "Restore the newest good snapshot into a scratch sandbox, compare it, and start the app there")
      ->excludes("--list");
  command
      ->add_flag("--check-pieces", options->checks_pieces,
                 "Decrypt every stored piece before reusing it, which replaces damaged ones")
      ->excludes("--list", "--test");
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
