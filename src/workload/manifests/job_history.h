// Decides which Jobs and hooks a release runs. The deployer and the list for signers both follow it.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <set>
#include <string>

#include "workload/manifests/release.h"

namespace holdfast::workload {

/// On a Job: the marks that its success adds to the history, with spaces between them.
inline constexpr const char* kRunAnnotation = "holdfast.internal/run";

/// Before or after a release's ordinary objects.
enum class HookPhase : std::uint8_t { pre, post };

/// What has run over a workload's data. It outlives a withdrawal, and moves with snapshots.
/// Objects are confined ones, and a `release` is the value of their release label.
struct JobHistory {
  /// "installing", then "deployed" once ordinary objects are applied, then "installed" once no install hook is left.
  /// "install/PHASE/NAME" and "job/DIGEST" are Jobs that succeeded, and "release/LABEL/…" is a rollout's progress.
  /// Earlier builds' snapshots have the template labels of finished Jobs instead.
  std::set<std::string> marks;
  bool operator==(const JobHistory&) const = default;

  bool has_begun() const;
  bool is_installed() const;
  /// For data without a history, over which no install hook may run.
  void assume_installed();
  /// Takes over the Jobs of `objects` that an earlier build recorded by their template labels.
  void adopt(const boost::json::array& objects, const std::set<std::string>& finished_templates);

  void begin(const std::string& release);
  bool is_upgrade(const std::string& release) const;
  /// The hooks of an unfinished phase in order, including Jobs that have succeeded. Jobs have kRunAnnotation.
  boost::json::array hooks(const boost::json::array& objects, HookPhase phase) const;
  void finish(const std::string& release, HookPhase phase, const boost::json::array& objects);
  bool has_finished(const std::string& release, HookPhase phase) const;
  /// A failed hook is final for its release, even if its Job is deleted.
  void record_failure(const std::string& release);
  void forget_failure(const std::string& release);
  bool has_failed(const std::string& release) const;

  /// Both read kRunAnnotation.
  void record_success(const boost::json::value& job);
  bool has_succeeded(const boost::json::value& job) const;
  /// Forgets other releases, and the ordinary Jobs that `objects` lack.
  void keep_only(const std::string& release, const boost::json::array& objects);
};

/// Annotates an ordinary Job with a digest of its name and spec. Its ConfigMaps and Secrets do not count.
boost::json::value as_ordinary_run(boost::json::value job);
std::string run_of(const boost::json::value& job);

/// {job, phase, runs} for each Job of `after`, in order. `before` is empty for the first release. The result depends
/// only on signed manifests, so it tells nothing of what a workload did.
boost::json::array forecast_jobs(const ClusterRelease& before, const ClusterRelease& after);

}  // namespace holdfast::workload
