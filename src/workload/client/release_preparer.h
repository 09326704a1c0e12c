#pragma once

#include <thread>

#include "workload/client/server_control.h"
#include "workload/image/workload_images.h"
#include "workload/runner.h"

namespace holdfast::cli {

/// Imports the images of proposed releases, reports what this machine lacks for them, and deletes unused images. It
/// works on a thread of its own, and its destructor waits for an import.
class ReleasePreparer {
 public:
  /// It borrows its arguments.
  ReleasePreparer(const workload::Launch& launch, ServerControl& control, workload::WorkloadImages& images);

 private:
  Result<void> step();
  /// `release` is a proposal or the release in force, as GET /v1/workloads lists it.
  Result<sealed::WorkloadSpec> spec_of(const boost::json::value& release);
  Result<void> prepare_locally(const std::string& hash, const sealed::WorkloadSpec& spec);
  Result<void> check_cluster(const std::string& hash, const sealed::ClusterSpec& spec);
  void publish();
  Result<void> delete_unused(const boost::json::value& all);

  struct Preparation {
    std::string_view images = "unknown", secrets = "unknown";
    workload::Moment check_at{};  ///< for a cluster
  };
  const workload::Launch& launch_;
  ServerControl& control_;
  workload::WorkloadImages& images_;
  // Only `thread_` uses the members from here on.
  std::map<std::string, sealed::WorkloadSpec> specs_;  ///< by the release's hash, like the next
  std::map<std::string, Preparation> prepared_;
  std::set<Hash> needed_;
  workload::Moment delete_at_;
  std::jthread thread_;
};

}  // namespace holdfast::cli
