// holdfast workload list|stop
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>
#include <thread>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/progress.h"
#include "workload/client/blocked_advice.h"

namespace holdfast::cli {
namespace {

struct WorkloadStatusOptions {
  std::string name, machine;
  ClientOptions client;
};

std::string explain_rollout(const std::string& word, bool is_cluster) {
  if (!is_cluster && word == "pending") return "pending (the release has not started on every machine yet)";
  if (!is_cluster && word == "ready") return "ready (the release started; this says nothing about its health since)";
  if (!is_cluster && word == "failed") return "failed (the release did not start; the trustee can see why)";
  static constexpr std::pair<std::string_view, std::string_view> kMeanings[] = {
      {"no-deployer", "the trustee's deployer is not in contact with the server"},
      {"pending", "the deployer is importing images, or checking the release"},
      {"missing-image", "the trustee needs an image's file; the cluster is unchanged"},
      {"missing-secret", "the trustee must provide a Secret; the cluster is unchanged"},
      {"refused", "an object is not valid, and the trustee's deployer prints which; the cluster is unchanged"},
      {"ready", "the rollout succeeded; this says nothing about the pods' health since"},
      {"failed", "earlier pods may still run; 'holdfast workload logs' shows why, under a ticket"}};
  for (const auto& [known, meaning] : kMeanings) {
    if (word == known) return fmt::format("{} ({})", word, meaning);
  }
  return word;
}

void print_endpoint(const boost::json::value& endpoint, const boost::json::array& usage, const std::string& heading) {
  const std::string closed = json_text(endpoint, "closed");
  print_line(
      fmt::format("  {}, {}{}", heading, json_text(endpoint, "limit"), closed.empty() ? "" : "; CLOSED: " + closed));
  for (const boost::json::value& each : usage) {
    if (json_text(each, "name") != json_text(endpoint, "name")) continue;
    const bool has_limit = json_member(each, "left_bytes").is_number();
    print_line(fmt::format("               {}, {} sent, {} received{}",
                           counted(json_number(each, "connections"), "connection", "connections"),
                           size_text(json_number(each, "sent_bytes")), size_text(json_number(each, "received_bytes")),
                           has_limit
                               ? fmt::format("; in this window {} reserved, {} left until {}",
                                             size_text(json_number(each, "reserved_bytes")),
                                             size_text(json_number(each, "left_bytes")), json_text(each, "renews"))
                               : ""));
  }
}

void print_https(const boost::json::value& https) {
  if (!https.is_object()) return;
  const bool is_report_only = json_member(https, "report_only") == true;
  std::vector<std::string_view> hosts;
  for (const boost::json::value& host : json_items(https, "hosts")) {
    if (host.is_string()) hosts.emplace_back(host.get_string());
  }
  print_line(fmt::format("               HTTPS for {}{}", fmt::join(hosts, ", "),
                         is_report_only                           ? "; REPORT-ONLY: browsers block nothing"
                         : json_member(https, "isolated") == true ? "; isolated"
                                                                  : "; not isolated"));
  const bool has_links = json_member(https, "external_links") == true;
  if (has_links) print_line("  links        to any site, not counted");
  for (const boost::json::value& path : json_items(https, "staff_paths"))
    print_line(fmt::format("  staff path   {} gets 404", to_plain(json_string(path))));
  for (const boost::json::value& target : json_items(https, "app_redirects")) {
    if (target.is_string())
      print_line(fmt::format("  redirect     to an app at {}, not counted", std::string_view(target.get_string())));
  }
  for (const boost::json::value& each : json_items(https, "origins")) {
    std::string closed = json_text(each, "closed");
    if (!closed.empty())
      closed.insert(0, is_report_only ? "; NOT BLOCKED, although unlisted: "
                       : has_links    ? "; CLOSED for new pages, except to links: "
                                      : "; CLOSED for new pages: ");
    print_line(fmt::format("  origin       {} of {}, no byte limit and not counted{}", json_text(each, "origin"),
                           json_text(each, "to"), closed));
  }
}

std::ptrdiff_t count_containers(const boost::json::array& containers, std::string_view state) {
  return std::ranges::count_if(containers, [state](const auto& each) { return json_text(each, "state") == state; });
}

std::ptrdiff_t count_failing(const boost::json::array& containers) {
  return count_containers(containers, "restarting") + count_containers(containers, "unhealthy") +
         count_containers(containers, "failed");
}

void print_instance(const boost::json::value& instance) {
  const boost::json::array& containers = json_items(instance, "containers");
  std::string state = json_text(instance, "state");
  if (state == "degraded" && count_failing(containers) == 0) {
    state = fmt::format("DEGRADED (port {} answers mostly with errors)",
                        to_plain(json_string(json_items(instance, "failing_ports").front())));
  } else if (state == "degraded") {
    const std::ptrdiff_t failing = count_failing(containers);
    state = fmt::format("DEGRADED ({} of {} containers {})", failing, containers.size(),
                        failing == count_containers(containers, "restarting") ? "restarting" : "failing");
  } else if (state == "running" && containers.empty()) {
    // Without the containers' states, the caller knows only that the gateway calls the server.
    state = "gateway connected";
  }
  print_line(fmt::format("  instance     {}: {}, version {}, started {}", json_text(instance, "machine"), state,
                         json_number(instance, "version"), json_text(instance, "started")));
  for (const auto& [port, cause] : json_object(instance, "closed_ports"))
    print_line(
        to_plain(fmt::format("               port {}: CLOSED ({})", std::string_view(port), json_string(cause))));
  for (const boost::json::value& each : containers) {
    const std::uint64_t restarts = json_number(each, "restarts");
    print_line(fmt::format("               container {}: {}{}", json_text(each, "name"), json_text(each, "state"),
                           restarts == 0 ? "" : ", " + counted(restarts, "restart", "restarts")));
  }
}

void print_held_release(const boost::json::value& workload) {
  const std::string held = json_text(workload, "held"),
                    step = json_text(json_member(workload, "activity"), "failed_step");
  if (held.empty()) return;
  const std::uint64_t serving = json_number(json_member(workload, "serving"), "version");
  std::string why =
      json_text(workload, "rehearsals") == "waived" ? "it waits for a snapshot" : "it waits for its rehearsal";
  if (held == "failed") why = "it failed its rehearsal" + (step.empty() ? "" : " at the step '" + step + "'");
  if (serving == 0) why += ", and the release before it is withdrawn";
  print_line(fmt::format("  HELD         {}. The trustee can go ahead: holdfast workload release {} --unrehearsed", why,
                         json_text(workload, "workload")));
}

void print_workload(const boost::json::value& workload, const boost::json::value& modules) {
  const boost::json::value& release = json_member(workload, "release");
  const boost::json::value& activity = json_member(workload, "activity");
  const std::string name = json_text(workload, "workload");
  print_line(fmt::format("{}: runs as {}; {}", name, json_text(workload, "party"),
                         release.is_object() ? fmt::format("version {} is released", json_number(release, "version"))
                                             : "no release is in force"));
  print_held_release(workload);
  for (const boost::json::value& machine : machines_prepared(workload, json_text(release, "hash"))) {
    if (json_text(machine, "images") == "missing" || json_text(machine, "secrets") == "missing")
      print_line("  NOT STARTED  " + preparation_text(machine));
  }
  for (const boost::json::value& each : json_items(modules, "modules")) {
    if (json_text(each, "module") != name || json_text(each, "state") != "submitted") continue;
    print_line(fmt::format("  submitted    version {} is waiting for signatures", json_number(each, "version")));
    for (const boost::json::value& machine : machines_prepared(workload, json_text(each, "hash")))
      print_line("               " + preparation_text(machine));
  }
  if (const std::string word = json_text(workload, "rollout"); !word.empty())
    print_line("  rollout      " + explain_rollout(word, json_text(workload, "runs_on") == "kubernetes"));
  for (const boost::json::value& each : json_items(activity, "tickets")) {
    const std::string engineer = json_text(each, "engineer");
    print_line(fmt::format("  ticket       {}: {}, for {}{}", json_number(each, "ticket"), json_text(each, "state"),
                           engineer.empty() ? "" : engineer + " of ", json_text(each, "party")));
  }
  for (const boost::json::value& each : json_items(workload, "instances")) print_instance(each);
  for (const boost::json::value& each : json_items(workload, "destinations")) {
    print_endpoint(
        each, json_items(activity, "destinations"),
        fmt::format("destination  {}: {} port {} ({}) of {}", json_text(each, "name"), json_text(each, "host"),
                    json_number(each, "port"), json_text(each, "protocol"), json_text(each, "party")));
  }
  for (const boost::json::value& each : json_items(workload, "ports")) {
    print_endpoint(each, json_items(activity, "ports"),
                   fmt::format("port         {}: {} to {}", json_text(each, "name"), json_number(each, "port"),
                               json_text(each, "to")));
    print_https(json_member(each, "https"));
  }
  for (const boost::json::value& each : json_items(activity, "blocked")) {
    const std::string attempt = json_text(each, "attempt");
    const std::string_view meaning = workload::explain_attempt(attempt);
    const std::uint64_t count = json_number(each, "count");
    print_line(
        fmt::format("  blocked      {}: {}, last at {}{}", attempt,
                    attempt.starts_with("dns ") ? counted(count, "lookup", "lookups") : counted(count, "time", "times"),
                    json_text(each, "last"), meaning.empty() ? "" : fmt::format(" ({})", meaning)));
  }
  if (!activity.is_object())
    return print_line("  Only auditors and the trustee see byte counts, blocked attempts and whether containers run.");
  print_line(
      "  \"Sent\" is a lower bound. For a destination, \"reserved\" is the upper bound in the limit's current window.");
  print_line("  Counts can be a minute behind, and an instance that crashes never reports its last minute.");
}

Result<int> list_workloads(const WorkloadStatusOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/workloads")));
  boost::json::array workloads = json_items(listed, "workloads");
  for (boost::json::value& each : workloads) {
    const bool has_status = json_text(each, "runs_on") == "kubernetes" || json_member(each, "release_status") == true;
    if (has_status && json_member(listed, "sees_rollout") == true) {
      HF_TRY(const auto rollout,
             workload::parse_response(client.call("GET", "/v1/workloads/" + json_text(each, "workload") + "/rollout")));
      each.get_object()["rollout"] = json_text(rollout, "status");
    }
    if (!each.is_object() || json_member(listed, "sees_activity") != true) continue;
    const std::string path = "/v1/workloads/" + json_text(each, "workload") + "/activity";
    HF_TRY(each.get_object()["activity"], workload::parse_response(client.call("GET", path)));
    add_container_states(each.get_object());
  }
  if (as_json) {
    boost::json::object out;
    out["workloads"] = std::move(workloads);
    print_json(out);
    return exit_ok;
  }
  HF_TRY(const auto modules, workload::parse_response(client.call("GET", "/v1/modules")));
  if (workloads.empty()) print_line("The agreement in force declares no workloads.");
  for (const boost::json::value& each : workloads) print_workload(each, modules);
  return exit_ok;
}

Result<int> stop_workload(const WorkloadStatusOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  Result<fetch::Response> reached = client.call("GET", "/v1/workloads");
  if (!reached && reached.error().code == Code::unavailable) {
    reached.error().what +=
        ". Without the server, stop it on its machine: systemctl stop holdfast-workload@NAME, or SIGTERM";
  }
  HF_TRY(const auto listed, workload::parse_response(reached));
  HF_TRY(const auto workload, workload::find_listed_workload(listed, options.name));
  boost::json::array stopped;
  for (const boost::json::value& each : json_items(workload, "instances")) {
    const std::string machine = json_text(each, "machine");
    if (json_text(each, "state") == "stopped" || (!options.machine.empty() && machine != options.machine)) continue;
    const std::string path = fmt::format("/v1/workloads/{}/instances/{}", options.name, json_number(each, "instance"));
    HF_TRY(const auto response, workload::parse_response(client.call("DELETE", path)));
    stopped.push_back(boost::json::object{{"machine", machine}, {"receipt", json_number(response, "receipt")}});
    if (!as_json) print_line(fmt::format("stopped on {}: log entry {}", machine, json_number(response, "receipt")));
  }
  if (stopped.empty()) {
    return fail(
        Code::not_found, "workload.instance.unknown", options.name,
        options.machine.empty() ? "this workload is not running" : "this workload is not running on that machine");
  }
  if (as_json) print_json(boost::json::object{{"workload", options.name}, {"stopped", std::move(stopped)}});
  return exit_ok;
}

}  // namespace

boost::json::array machines_prepared(const boost::json::value& workload, const std::string& hash) {
  boost::json::array out;
  for (const boost::json::value& instance : json_items(workload, "instances")) {
    const boost::json::value& prepared = json_member(instance, "prepared");
    if (!prepared.is_object()) continue;
    boost::json::object machine = json_object(prepared, hash);
    for (const char* part : {"images", "secrets"}) machine.emplace(part, "unknown");
    machine["machine"] = json_text(instance, "machine");
    out.push_back(std::move(machine));
  }
  return out;
}

std::string preparation_text(const boost::json::value& machine) {
  return fmt::format("{}: images {}, secrets {}", json_text(machine, "machine"), json_text(machine, "images"),
                     json_text(machine, "secrets"));
}

void add_container_states(boost::json::object& workload) {
  boost::json::value* instances = workload.if_contains("instances");
  if (!instances || !instances->is_array()) return;
  for (boost::json::value& instance : instances->get_array()) {
    for (const boost::json::value& reported : json_items(workload.at("activity"), "instances")) {
      if (!instance.is_object() || json_member(reported, "instance") != json_member(instance, "instance")) continue;
      const boost::json::array& containers = json_items(reported, "containers");
      instance.get_object()["containers"] = containers;
      if (const boost::json::array& ports = json_items(reported, "failing_ports"); !ports.empty())
        instance.get_object()["failing_ports"] = ports;
      if (const boost::json::object& ports = json_object(reported, "closed_ports"); !ports.empty())
        instance.get_object()["closed_ports"] = ports;
      if (count_failing(containers) > 0 || !json_items(reported, "failing_ports").empty()) {
        instance.get_object()["state"] = "degraded";
      } else if (count_containers(containers, "waiting") + count_containers(containers, "starting") > 0) {
        instance.get_object()["state"] = "starting";
      } else if (!containers.empty() && count_containers(containers, "running") == 0) {
        instance.get_object()["state"] = "finished";
      }
    }
  }
}

Result<int> await_rollout(Client& client, const std::string& name, std::uint32_t version, std::chrono::seconds time) {
  std::fflush(stdout);
  const auto until = std::chrono::steady_clock::now() + time;
  for (std::string last; std::chrono::steady_clock::now() < until;
       std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
    const auto rollout = workload::parse_response(client.call("GET", "/v1/workloads/" + name + "/rollout"));
    if (!rollout && rollout.error().code == Code::unavailable) continue;
    HF_CHECK(rollout);
    const bool is_in_force = json_number(*rollout, "version") == version;
    const std::string word = is_in_force ? json_text(*rollout, "status") : "this release is no longer in force";
    if (std::exchange(last, word) != word)
      fmt::print(stderr, "rollout: {}\n", explain_rollout(word, json_text(*rollout, "runs_on") != "runc"));
    if (word == "ready") return exit_ok;
    if (word == "failed" || word == "refused" || !is_in_force) return exit_error;
  }
  fmt::print(stderr, "The rollout is not ready after {} s. It continues; 'holdfast workload list' shows its status.\n",
             time.count());
  return exit_error;
}

void add_workload_status(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadStatusOptions>();
  CLI::App* list =
      add_command(group, session, "list", "List workloads with their instances, destinations and blocked attempts",
                  "  holdfast workload list --as treasury\n"
                  "  holdfast workload list --as oracle --json",
                  [&session, options] { return list_workloads(*options, session.json); });
  CLI::App* stop = add_command(group, session, "stop", "Stop a workload's instances, from any machine (trustee only)",
                               "  holdfast workload stop site --as oracle\n"
                               "  holdfast workload stop site --machine web-2 --as oracle",
                               [&session, options] { return stop_workload(*options, session.json); });
  stop->add_option("--machine", options->machine, "Stop only the instance on this machine");
  stop->add_option("NAME", options->name, "Name of the workload")->required();
  for (CLI::App* command : {list, stop}) add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
