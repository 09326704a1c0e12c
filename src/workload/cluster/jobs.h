// Runs a release's hooks and Jobs in a cluster. manifests/job_history.h decides which of them are due.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "workload/cluster/admission.h"
#include "workload/cluster/rollout.h"

namespace holdfast::workload {

/// The Jobs that a deployer has created, without the runs of CronJobs.
Result<boost::json::array> released_jobs(const Kubectl& kubectl);
/// Adds those of `jobs` that have succeeded. An earlier build's are added by their template labels.
JobHistory with_successes(JobHistory history, const boost::json::array& jobs);
/// The history for a snapshot.
Result<std::set<std::string>> completed_jobs(const Kubectl& kubectl, const AdmissionRecord& record,
                                             const std::set<std::string>& restored);

/// Prepares the ordinary Jobs for apply_release. It leaves out those that have succeeded and are gone, and deletes the
/// live ones that have changed, or that failed in another release.
Result<ConfinedRelease> settle_jobs(const Kubectl& kubectl, ConfinedRelease release, const AdmissionRecord& record,
                                    const boost::json::array& jobs);
/// Deletes the unfinished hooks of other releases that have not started, and if `is_overdue` their post hooks too.
/// True while another still runs.
Result<bool> awaits_earlier_hooks(const Kubectl& kubectl, const std::string& release, const AdmissionRecord& record,
                                  const boost::json::array& jobs, bool is_overdue);
/// The record in which replaced releases admit only the unfinished runs of their CronJobs. If `is_overdue`, a run that
/// has no started pod ends too, because it could block its CronJob for ever.
Result<AdmissionRecord> retire_replaced(const Kubectl& kubectl, AdmissionRecord record, bool is_overdue);

/// One phase of hooks. It borrows its members, and every call can be repeated.
struct HookRun {
  const Kubectl& kubectl;
  const ConfinedRelease& whole;  ///< with its hooks among the objects
  std::function<Result<boost::json::array>()> load_secrets;
  const boost::json::array& hooks;
  const JobHistory& history;

  /// Starts the next Job unless one is running. `jobs` are the live ones, whose successes are in `history`.
  Result<Progress> advance(const boost::json::array& jobs) const;
  /// Follows the delete policies, after the phase has succeeded or failed.
  Result<void> clean_up() const;
};

}  // namespace holdfast::workload
