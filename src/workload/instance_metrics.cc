#include "workload/instance_metrics.h"

#include <algorithm>
#include <fstream>

#include "base/exposition.h"
#include "base/file.h"
#include "base/json_access.h"
#include "workload/gateway/gateway.h"

namespace holdfast::workload {
namespace {

Exposition new_exposition(const Launch& launch) {
  return {"holdfast_workload", metric_label("workload", launch.pod.name)};
}

Exposition begin_metrics(const Launch& launch, bool is_up) {
  Exposition out = new_exposition(launch);
  out.single("up", "1 while the gateway runs.", is_up ? 1 : 0);
  out.single("timestamp_seconds", "When these metrics were taken.", SystemClock().now() / 1000);
  return out;
}

/// True if this program or one of its libraries has been replaced on disk. proc(5) describes the suffix.
bool runs_replaced_code() {
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    if (line.ends_with(" (deleted)") && line.find(" r-xp ") != std::string::npos) return true;
  }
  return false;
}

bool is_unready(const boost::json::value& pod_status) {
  const auto denies_ready = [](const boost::json::value& each) {
    return json_string(each, "type") == "Ready" && json_string(each, "status") != "True";
  };
  const std::string phase = json_string(pod_status, "phase");
  return phase == "Pending" ||
         (phase == "Running" && std::ranges::any_of(json_items(pod_status, "conditions"), denies_ready));
}

}  // namespace

void RestartCounter::update(const std::vector<ContainerState>& containers) {
  std::map<std::string, std::uint64_t> counts;
  for (const ContainerState& each : containers) {
    counts[each.name] = each.restarts;
    const std::uint64_t before = last_ ? (*last_)[each.name] : each.restarts;
    total_ += each.restarts < before ? each.restarts : each.restarts - before;  // A replacement counts from zero.
  }
  last_ = std::move(counts);
}

std::vector<ContainerState> containers_of_pods(const boost::json::array& pods) {
  std::vector<ContainerState> out;
  for (const boost::json::value& pod : pods) {
    const boost::json::value& status = json_member(pod, "status");
    const std::string uid = json_string(json_member(pod, "metadata"), "uid");
    if (is_unready(status)) out.push_back({uid, "unready", 0});
    for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
      for (const boost::json::value& each : json_items(status, list)) {
        const boost::json::object& state = json_object(each, "state");
        const std::uint64_t restarts = json_number(each, "restartCount");
        if (state.contains("waiting") && restarts == 0) continue;
        const bool has_finished =
            json_string(status, "phase") == "Failed" || json_member(json_member(state, "terminated"), "exitCode") == 0;
        const char* const word = state.contains("running") ? "running" : "restarting";
        out.push_back({uid + "/" + json_string(each, "name"), has_finished ? "finished" : word, restarts});
      }
    }
  }
  return out;
}

std::string InstanceMetrics::render(const Gateway& gateway, const Runtime& runtime) {
  Exposition out = begin_metrics(launch_, true);
  const std::optional<VaultAccess>& vault = launch_.gateway.vault;
  out.single("gateway_certificate_expiry_timestamp_seconds", "When the gateway's own certificate expires.",
             vault ? vault->credentials()->not_after / 1000 : 0);
  gateway.add_metrics(out);
  const RuntimeHealth health = runtime.health();
  if (health.containers) {
    const std::vector<ContainerState>& containers = *health.containers;
    restarts_.update(containers);
    out.single("container_restarts_total", "Restarts of all containers.", restarts_.total());
    out.family("containers", "Containers in each state.");
    for (const std::string_view state :
         {"running", "restarting", "finished", "waiting", "starting", "unhealthy", "failed"})
      out.sample(std::ranges::count(containers, state, &ContainerState::state), metric_label("state", state));
    if (launch_.cluster) {
      out.single("unready_pods", "Pods that cannot serve.",
                 std::ranges::count(containers, "unready", &ContainerState::state));
    }
  }
  if (launch_.cluster) out.single("cluster_errors", "Steps on the cluster that are failing.", health.failing_steps);
  if (const std::string_view status = runtime.deployer_status(); !status.empty()) {
    out.family("rollout", "1 for the deployer's present status.");
    out.sample(1, metric_label("status", status));
  }
  return out.text;
}

void InstanceMetrics::write(const std::string& rendered) {
  if (!is_restart_pending_ && runs_replaced_code()) {
    is_restart_pending_ = true;
    launch_.gateway.notify(
        "a restart is pending, because Holdfast or one of its libraries was upgraded; it resets open connections, so "
        "choose a quiet time");
  }
  Exposition out = new_exposition(launch_);
  out.single("restart_pending", "1 if the program or a library was upgraded since the start.",
             is_restart_pending_ ? 1 : 0);
  const Result<void> written = write_file(launch_.metrics_file, rendered + out.text);
  if (!written && !has_write_failed_) launch_.gateway.notify("the metrics were not written: " + written.error().text());
  has_write_failed_ = !written;
}

Result<void> write_stopped_metrics(const Launch& launch) {
  return write_file(launch.metrics_file, begin_metrics(launch, false).text);
}

}  // namespace holdfast::workload
