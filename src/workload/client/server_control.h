#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "sealed/provenance/statement.h"
#include "workload/client/responses.h"
#include "workload/client/server_snapshots.h"
#include "workload/gateway/control.h"

namespace holdfast::workload {

/// A gateway's calls to the server, over a pool of kept-alive connections.
class ServerControl final : public Control {
 public:
  struct Settings {
    fetch::HttpOptions http;  ///< Its credentials add the gateway's proof.
    std::string server, workload, machine;
    bool is_cluster = false;
    Hash program{};  ///< of this process, which is logged if it runs as a mirror
  };
  explicit ServerControl(Settings settings);

  /// Fetches the release that may start, which the next start() names. Errors: not_found "workload.undeclared"; refused
  /// "workload.release".
  Result<sealed::ModuleStatement> fetch_release();
  /// The release in force, if it has this version.
  Result<sealed::ModuleStatement> fetch_held(std::uint32_t version);
  Result<std::string> fetch_manifests(const std::string& hash);
  /// Errors: those of check_protocol.
  Result<boost::json::value> list_workloads();
  /// `release` is a proposal or a release in that list.
  Result<sealed::ModuleStatement> fetch_statement_of(const boost::json::value& release);
  /// Sets `prepared` in the next requests for the policy.
  void set_prepared(std::map<std::string, protocol::Preparation> prepared);
  /// True if the last request for the policy reported this release as started.
  bool is_serving(const std::string& hash);

  /// The workload's entry in GET /v1/workloads, as of the last fetch_release().
  const boost::json::value& listed() const { return listed_; }

  Result<void> start() override { return log_start(release_); }
  bool is_start_awaited() const override { return refused_instance_ == instance_; }
  Result<void> start_early() override;
  Result<Policy> policy(protocol::InstanceState state) override;
  Result<void> deliver(const std::string& read, const Result<std::string>& output) override;
  Async<Result<Grant>> reserve(ServerLink& server, const ReserveCall& call) override;
  Async<Result<void>> sign_in(ServerLink& server, const protocol::SignIn& call) override;
  Result<void> check_command_logged(std::uint64_t entry, const Hash& digest) override;
  Result<void> report(const Report& report) override;
  Result<void> stop() override;
  SnapshotStore& snapshots() override { return snapshots_; }

 private:
  Result<fetch::Response> exchange(const char* method, const std::string& path, std::string body = {});
  Result<void> check_runs_on(bool is_cluster) const;
  Result<sealed::ModuleStatement> fetch_statement(boost::json::value& listed);
  Result<void> log_start(const sealed::ModuleStatement& release);
  std::string instance_path() const;

  Settings settings_;
  boost::json::value listed_;
  sealed::ModuleStatement release_;
  std::atomic<std::uint64_t> instance_ = 0, refused_instance_ = 0;
  ServerSnapshots snapshots_;
  std::mutex mutex_;  ///< guards the rest
  std::vector<fetch::HttpClient> idle_;
  std::map<std::string, protocol::Preparation> prepared_;
  std::string serving_;
};

}  // namespace holdfast::workload
