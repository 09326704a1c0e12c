#pragma once

#include <atomic>
#include <condition_variable>
#include <thread>

#include "workload/snapshots/next_action.h"
#include "workload/snapshots/saver.h"

namespace holdfast::workload {

/// Restores an instance's volumes, takes the snapshots that the server asks for, rehearses releases, and stops the
/// containers for a handover. It works on a thread of its own, and only its destructor blocks.
class SnapshotAgent {
 public:
  using OnEnd = std::function<void(const Result<void>&)>;
  /// Create it before the containers start. Its thread calls `on_end` if the instance must end, because a restore has
  /// failed or the volumes are deleted.
  SnapshotAgent(const Launch& launch, Runtime& runtime, OnEnd on_end);
  SnapshotAgent(const SnapshotAgent&) = delete;
  SnapshotAgent& operator=(const SnapshotAgent&) = delete;
  ~SnapshotAgent();

  /// Names the release that has started; null during an upgrade. It interrupts the work for the previous one.
  void set_release(std::shared_ptr<const sealed::WorkloadSpec> release);
  /// Has the snapshot before a release under runc taken, while the started one still serves.
  void announce_release(std::shared_ptr<const sealed::WorkloadSpec> release);
  bool delays_release() const;
  std::optional<Hash> applied_release() const;
  /// Passes on a policy that was requested at `asked`, and that the gateway has applied.
  void set_policy(const Policy& policy, Moment asked);
  /// The server says that the service has moved to a successor.
  void set_moved();
  /// The workload has sent data outside, so its volumes are worth saving even if it never starts completely.
  void set_served() { has_served_ = true; }
  /// Ends the pause after a failure, whose cause may have passed.
  void retry_now();
  /// Why ports and destinations must be closed; empty if they may be open.
  std::string_view closed_reason() const;

 private:
  using Phase = VolumeState::Phase;
  /// One step's copy of the members that other threads change.
  struct Work {
    const sealed::WorkloadSpec& spec;
    std::optional<SnapshotDemand> demand;
    bool has_moved;
    std::stop_token stop;
    std::shared_ptr<const sealed::WorkloadSpec> announced;
    std::vector<Policy::Entry> endpoints;
    std::optional<protocol::HeldRelease> held{};
  };
  /// The attempts to admit one version.
  struct Admission {
    std::uint32_t version = 0;
    Moment since{}, retry_at{};
    std::chrono::seconds retry_after{0};
    bool has_passed = false, is_logged = false;
    std::string reported{};
  };

  void run(const std::stop_token& stop);
  Result<void> step(const Work& work);
  Result<void> perform(AgentAction action, const Work& work);
  Result<void> load(const Work& work);
  Result<void> await_volumes(const Work& work);
  Result<void> await_health(const Work& work);
  Result<void> finish_restore(const Work& work);
  Result<void> follow_release(const Work& work);
  Result<void> admit_release(const Work& work);
  Result<void> note_applied(const sealed::WorkloadSpec& spec);
  Result<void> save_before_release(const Work& work, Rollout rollout);
  Result<void> save_when_due(const Work& work);
  // agent_admission.cc
  bool is_admission_due(const Work& work);
  void admit_held(const Work& work, const protocol::HeldRelease& held);
  Result<void> try_admission(const Work& work, const protocol::HeldRelease& held);
  Result<std::uint64_t> save_for_admission(const Work& work);
  Result<void> log_admission(std::string_view result, const std::string& step = {});
  /// A change of the held release interrupts `trial`, and prevents it if it has come already.
  void while_interruptible(const Work& work, const std::function<void()>& trial);

  enum class Occasion : std::uint8_t { due, long_migration, release, handover };
  /// An error in `prepared` is logged as the snapshot's failure. Returns the snapshot if it is good, and otherwise 0.
  Result<std::uint64_t> save(const Work& work, Occasion occasion, const Result<void>& prepared);
  void forget_demand();
  Result<void> store(VolumeState next);
  Result<void> prepare_save(const Work& work, bool is_final);
  Result<void> stay_frozen(const Work& work);
  Result<void> enter(Phase phase, std::set<std::string> volumes = {}, std::uint64_t last = 0);
  Result<void> run_only(std::set<std::string> containers, const std::stop_token& stop);
  Result<void> run_all(const std::stop_token& stop, std::set<std::string> ignoring_health = {});
  void interrupt();

  const Launch& launch_;
  const SnapshotSetup& setup_;
  Runtime& runtime_;
  OnEnd on_end_;
  std::atomic<bool> has_served_ = false;
  // Only `thread_` uses the members from here to the mutex.
  bool is_held_ = false, has_ended_ = false, has_been_up_ = false;
  std::optional<Moment> deferred_since_;
  std::map<std::string, KnownGroups> known_;
  Admission admission_;

  mutable std::mutex mutex_;  ///< guards the members from here to `thread_`
  std::condition_variable_any changed_;
  VolumeState state_;  ///< Only `thread_` changes it, and reads it without the mutex.
  std::shared_ptr<const sealed::WorkloadSpec> release_, announced_;
  std::vector<Policy::Entry> endpoints_;
  std::optional<protocol::HeldRelease> held_;
  bool is_in_trial_ = false;
  std::optional<SnapshotDemand> demand_;  ///< empty until a policy is newer than `saved_at_`
  Moment saved_at_;
  bool has_moved_ = false, has_news_ = false, delays_release_ = false, awaits_health_ = false;
  std::stop_source interruption_;
  std::jthread thread_;
};

inline constexpr std::string_view kClosedForRestore = "the volumes are being restored";
/// Destinations are open meanwhile, because a health check may need them.
inline constexpr std::string_view kPortsClosedForHealth = "the app is not healthy on the loaded data yet";
inline constexpr std::string_view kClosedForLoad = "existing data is being loaded";
inline constexpr std::string_view kClosedForWithdrawal = "the cluster still runs a withdrawn release";
inline constexpr std::string_view kClosedForHandover = "the workload is being handed over";

inline bool is_handover(std::optional<SnapshotDemand> demand) {
  return demand == SnapshotDemand::final || demand == SnapshotDemand::frozen;
}

}  // namespace holdfast::workload
