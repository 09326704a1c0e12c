#pragma once

#include <chrono>
#include <future>

#include "dev/dev_addresses.h"
#include "dev/dev_coverage.h"
#include "dev/dev_gateway.h"
#include "dev/dev_mirror_draft.h"
#include "dev/dev_output.h"
#include "dev/dev_project.h"
#include "dev/dev_server.h"
#include "workdir/client.h"

namespace holdfast::dev {

struct DevAppOptions {
  std::vector<std::string> publish, load, allowed, resolve, public_values;
  std::string secrets;
  MirrorDraftOptions mirror;
  bool operator==(const DevAppOptions&) const = default;
};

/// Keeps a confined app in step with the developer's files. The destructor stops it, and needs the server for that.
class DevApp {
 public:
  /// Begins to read the project. It borrows `folder` and `server`.
  DevApp(DevProject project, DevAppOptions options, const DevFolder& folder, const DevServer& server);
  ~DevApp();

  /// Refuses an agreement that would end the app.
  Result<void> check(const agreement::Plan& plan) const;
  /// Must be called before the first step, and after each adoption.
  void set_agreement(agreement::PlanPtr plan, std::uint32_t version);
  /// Does what is due. Returns the exit code if the gateway has ended before the app was first ready. Errors: those of
  /// the first release.
  Result<std::optional<int>> step();
  /// True while a thread reads the project or its databases. It cannot be interrupted, so the process must end without
  /// waiting for it.
  bool has_thread() const { return is_reading() || coverage_.is_looking(); }

 private:
  bool is_reading() const { return reading_.valid(); }

  // ---- dev_app.cc
  void begin_reading();
  Result<void> release(Result<workload::WorkloadFile> read);
  Result<void> arrange_gateway();
  std::optional<int> follow_gateway();
  void take_event(const boost::json::value& event);
  Result<void> follow_status();
  void expect_ready();
  ClientOptions as_trustee() const;

  // ---- dev_summary.cc
  void print_ready();
  /// Says so if the agreement needs a mirror's confirmation that the release cannot give.
  void explain_missing_staff_mapping() const;
  /// Prints the addresses and commands that are new.
  void print_summary();

  const DevProject project_;
  const DevAppOptions options_;
  const DevFolder& folder_;
  const DevServer& server_;
  const bool as_json_;
  DevOutput output_;
  std::shared_ptr<DevOutput> reader_output_;  ///< Only the reading thread uses it.
  ProjectWatcher watcher_;
  std::future<Result<workload::WorkloadFile>> reading_;
  agreement::PlanPtr plan_;
  std::uint32_t agreement_version_ = 0, release_version_ = 0;
  workload::WorkloadFile released_, started_;  ///< Their names are empty until there is one.
  std::string released_hash_;
  DevAddresses addresses_;
  Descriptor announcement_;
  DevCoverage coverage_;
  DevMirrorDraft mirror_draft_;
  DevAddresses::Layout layout_;
  std::unique_ptr<DevGateway> gateway_;
  std::vector<std::string> running_words_, wanted_words_;  ///< of `workload run`
  boost::json::value status_;
  std::chrono::steady_clock::time_point remind_at_;
  bool is_ready_ = false, has_been_ready_ = false, has_summary_ = false;
  bool has_changes_ = false;  ///< The gateway has not been arranged for the agreement and the release yet.
  bool has_failed_save_ = false;
};

}  // namespace holdfast::dev
