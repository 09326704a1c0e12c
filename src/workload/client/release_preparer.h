#pragma once

#include <thread>

#include "workload/client/server_control.h"
#include "workload/image/workload_images.h"
#include "workload/review/review.h"
#include "workload/runner.h"

namespace holdfast::workload {

/// Imports and compares the images of proposed releases, reports what this machine lacks for them, and deletes unused
/// images. It works on a thread of its own, and its destructor waits for an import.
class ReleasePreparer {
 public:
  /// It borrows its arguments.
  ReleasePreparer(const Launch& launch, ServerControl& control, WorkloadImages& images, Review& review);

 private:
  Result<void> step(const std::stop_token& stop);
  /// `release` is a proposal or the release in force, as GET /v1/workloads lists it.
  Result<sealed::WorkloadSpec> spec_of(const boost::json::value& release);
  Result<void> prepare_locally(const std::string& hash, const sealed::WorkloadSpec& spec);
  Result<void> check_cluster(const std::string& hash, const sealed::ClusterSpec& spec);
  Result<void> compare(const boost::json::value& own, const boost::json::array& releases, const std::stop_token& stop);
  void publish();
  Result<void> delete_unused(const boost::json::value& all);
  Result<void> delete_unused_secrets(const boost::json::array& releases);

  struct Preparation : protocol::Preparation {
    Moment check_at{};  ///< for a cluster
    std::string problem{};
  };
  const Launch& launch_;
  ServerControl& control_;
  WorkloadImages& images_;
  Review& review_;
  // Only `thread_` uses the members from here on.
  std::map<std::string, sealed::WorkloadSpec> specs_;  ///< by the release's hash, like the next
  std::map<std::string, Preparation> prepared_;
  std::set<Hash> needed_;
  Moment delete_at_;
  std::jthread thread_;
};

}  // namespace holdfast::workload
