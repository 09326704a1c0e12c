// Runs a workload on this machine: its sandbox, its containers and its gateway.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "workload/gateway/control.h"
#include "workload/gateway/options.h"
#include "workload/sandbox/pod.h"
#include "workload/sandbox/trial_progress.h"

namespace holdfast::workload {

struct ClusterSetup;
struct SnapshotSetup;

struct Launch {
  sealed::WorkloadSpec spec;
  std::string images_folder;                     ///< an ImageStore that has all images of `spec`
  std::function<Result<Hash>()> mirror_image{};  ///< WorkloadImages::require_own
  PodSetup pod;
  GatewayOptions gateway;
  PodEvents events;
  std::chrono::seconds stop_grace{10};
  std::string output_folder;              ///< of the OutputLog
  const ClusterSetup* cluster = nullptr;  ///< set: the containers run there, and keep running when the instance ends
  SnapshotSetup* snapshots = nullptr;     ///< null for a trial, and for a cluster's second gateway
  std::string machine;                    ///< its name in the log
  std::string metrics_file;               ///< empty for a trial
  /// Answers a request about a release's images. Any thread may call it.
  std::function<Result<std::string>(const protocol::ReviewRequest&)> review{};
  /// Fetches the uploaded secrets that a release names and a folder lacks. Any thread may call it.
  std::function<Result<void>(const sealed::WorkloadSpec&, const std::string& folder)> fetch_secrets{};
};

/// Fetches the release that may start, which the next Control::start names, and imports its images. It runs on a thread
/// of its own while the old release serves.
using NextRelease = std::function<Result<sealed::WorkloadSpec>()>;

/// Runs `launch.spec` and each later release. Returns when a signal or the trustee has stopped it, or a release still
/// cannot run when the grace of the one before it ends, and its containers are gone. While the server is unreachable,
/// the containers keep running and nothing passes. prepare_host must have been called.
Result<void> run_instance(const Launch& launch, const SandboxNetwork& network, Control& control,
                          const NextRelease& next_release);

/// Runs without a server or destinations, until a signal, until `duration` has passed or until `progress` says that
/// it is over. `ports` are published. Returns the blocked attempts.
Result<Report> run_trial(const Launch& launch, const std::vector<EndpointRule>& ports,
                         std::optional<std::chrono::seconds> duration, TrialProgress& progress);

}  // namespace holdfast::workload
