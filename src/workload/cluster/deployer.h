#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "workload/cluster/admission.h"
#include "workload/cluster/registry.h"
#include "workload/cluster/secrets.h"
#include "workload/host/run_limits.h"
#include "workload/manifests/confine.h"

namespace holdfast::workload {

struct ClusterSetup {
  Kubectl kubectl;
  bool deploys = true;  ///< False for a second gateway, which changes nothing in the cluster.
  Registry::Settings registry;
  std::string secrets_folder;
  std::chrono::seconds stop_grace{10};  ///< for the pods of a withdrawn release
  /// Takes a release's hash in hex. Errors: "module.unknown" if the release was withdrawn.
  std::function<Result<std::string>(const std::string&)> fetch_manifests;
  /// Gets messages for the trustee. They contain nothing that a running pod chose.
  std::function<void(const std::string&)> notify;
};

/// Brings a cluster to a release, one blocking step at a time. Every step can be repeated, so after a failure or a
/// crash the next one continues. Only one thread may call it.
class Deployer {
 public:
  explicit Deployer(const ClusterSetup& setup) : setup_(setup), kubectl_(setup.kubectl), registry_(setup.registry) {}

  /// Removes the pods of releases that were withdrawn while no deployer ran. A second gateway fails instead.
  Result<void> recover();
  /// Returns how long to wait before the next step. `spec` is the release in force, whose start is logged.
  /// Without `may_change`, a new release stops after its checks.
  std::chrono::seconds step(const sealed::WorkloadSpec& spec, const RunLimits& limits, bool may_change = true);
  bool awaits_snapshot() const { return awaits_snapshot_; }
  /// Removes everything except claims, for a workload without a release in force.
  Result<void> remove_all();

  /// One of the words that the server accepts.
  std::string_view status() const { return status_; }
  /// True while a second gateway finds a withdrawn release admitted, which it cannot remove itself.
  bool awaits_removal() const { return awaits_removal_; }
  std::size_t failing_steps() const { return last_errors_.size(); }
  const AdmissionRecord& record() const { return record_; }
  /// What the cluster should have, which is the earlier release until the pre-upgrade hooks have succeeded. Null
  /// until the release in force has passed its checks.
  std::shared_ptr<const ConfinedRelease> applied() const { return applied_; }

 private:
  static constexpr std::chrono::minutes kEarlierJobsWithin{5};  ///< Helm's default timeout

  enum class Stage : std::uint8_t { prepare, pre_hooks, apply, follow, ready };

  Result<void> save(AdmissionRecord next);
  Result<void> remove_withdrawn();
  Result<void> remove_strays();
  Result<void> save_history(JobHistory history);
  /// Returns the live Jobs. It must precede the deletion of any.
  Result<boost::json::array> record_jobs();
  Result<ClusterRelease> fetch_admitted(const std::string& hash) const;
  /// Reads the files again, because they can be renewed while a hook runs.
  Result<boost::json::array> wanted_secrets();
  Result<void> advance(const sealed::WorkloadSpec& spec);
  Result<void> prepare(const sealed::WorkloadSpec& spec);
  Result<void> update_history(AdmissionRecord& next) const;
  Result<void> adopt_earlier_jobs(AdmissionRecord& next, const boost::json::array& jobs) const;
  Result<void> keep_earlier_release();
  Result<void> limit_earlier_release();
  Result<void> start_hook_environment(const boost::json::array& hooks);
  /// True once the phase has succeeded.
  Result<bool> run_hooks(HookPhase phase);
  Result<void> run_pre_hooks();
  Result<void> apply_wanted();
  Result<bool> has_rolled_out();
  Result<void> end_replaced();
  Result<void> follow_rollout();
  Result<void> forget_replaced();
  Result<void> remove_stray_jobs() const;
  Result<void> prune(const std::string& kept_label) const;
  bool has_waited(std::chrono::seconds time) const { return std::chrono::steady_clock::now() > applied_at_ + time; }
  void set_status(std::string_view word);
  /// Sets the status if `result` is an error.
  template <class T>
  Result<T> or_status(std::string_view word, Result<T> result) {
    if (!result) set_status(word);
    return result;
  }

  const ClusterSetup& setup_;
  const Kubectl& kubectl_;
  Registry registry_;
  AdmissionRecord record_;
  bool may_have_strays_ = true;
  bool awaits_removal_ = false;
  bool may_change_ = true, awaits_snapshot_ = false;
  Hash wanted_;
  RunLimits limits_;
  std::string_view status_ = "pending";
  Stage stage_ = Stage::prepare;
  ClusterRelease release_;  ///< This and the next are the wanted release's, from prepare().
  ConfinedRelease whole_;
  bool awaits_pods_ = false;  ///< The next phase of hooks has not started.
  std::shared_ptr<const ConfinedRelease> applied_;
  std::map<std::string, std::string> services_;  ///< of `applied_`, as in the record
  std::vector<HttpRoute> routes_;                ///< likewise
  SecretRenewal renewal_;
  std::set<std::string> secret_notices_;  ///< those already given for the wanted release
  std::chrono::steady_clock::time_point applied_at_, prune_at_;
  std::set<std::string> last_errors_;
};

}  // namespace holdfast::workload
