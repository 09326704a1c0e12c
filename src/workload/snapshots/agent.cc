#include "workload/snapshots/agent.h"

#include <fmt/format.h>

#include "base/service_status.h"
#include "workload/snapshots/awaited.h"
#include "workload/snapshots/erasure_hold.h"
#include "workload/snapshots/format.h"
#include "workload/snapshots/lifecycle.h"
#include "workload/snapshots/loader.h"
#include "workload/snapshots/restore_trial.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kAgentStepEvery{500}, kUpCheckEvery{100};
constexpr std::chrono::milliseconds kAgentRetryMin{1000}, kAgentRetryMax{600'000}, kUrgentRetryMax{30'000};
constexpr std::chrono::seconds kUpWithin{60}, kMigrationCheckEvery{2}, kBlockerCheckEvery{5};
/// After this time, a snapshot is taken in spite of a migration, and marked.
constexpr std::chrono::hours kMigrationWithin{1};

}  // namespace

SnapshotAgent::SnapshotAgent(const Launch& launch, Runtime& runtime, OnEnd on_end)
    : launch_(launch), setup_(*launch.snapshots), runtime_(runtime), on_end_(std::move(on_end)), state_(setup_.state) {
  // A release may have come while no gateway ran.
  const bool has_new_release =
      !launch.cluster && state_.phase == Phase::serving && state_.applied && state_.applied != launch.spec;
  // Nothing has started, so neither call can block or fail.
  static_cast<void>(state_.phase == Phase::loading || state_.is_handing_over() || has_new_release ? run_only({}, {})
                                                                                                  : run_all({}));
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

SnapshotAgent::~SnapshotAgent() {
  thread_.request_stop();
  set_release(nullptr);
}

void SnapshotAgent::interrupt() { std::exchange(interruption_, std::stop_source()).request_stop(); }

void SnapshotAgent::set_release(std::shared_ptr<const sealed::WorkloadSpec> release) {
  const std::lock_guard lock(mutex_);
  release_ = std::move(release);
  announced_.reset();
  interrupt();
  has_news_ = true;
  changed_.notify_all();
}

void SnapshotAgent::announce_release(std::shared_ptr<const sealed::WorkloadSpec> release) {
  const std::lock_guard lock(mutex_);
  delays_release_ = release_ && state_.phase == Phase::serving && demand_ != SnapshotDemand::off;
  if (!delays_release_) return;
  announced_ = std::move(release);
  interrupt();
  has_news_ = true;
  changed_.notify_all();
}

bool SnapshotAgent::delays_release() const {
  const std::lock_guard lock(mutex_);
  return delays_release_ && !is_handover(demand_);
}

std::optional<Hash> SnapshotAgent::applied_release() const {
  const std::lock_guard lock(mutex_);
  if (!state_.applied) return {};
  return state_.applied->hash(setup_.workload);
}

void SnapshotAgent::set_policy(const Policy& policy, Moment asked) {
  const std::lock_guard lock(mutex_);
  const SnapshotDemand demand = policy.snapshot;
  endpoints_ = policy.endpoints;
  if (std::exchange(held_, policy.held) != policy.held) {
    if (is_in_trial_) interrupt();
    has_news_ = true;
    changed_.notify_all();
  }
  has_moved_ = false;
  if (asked < saved_at_ || demand_ == demand) return;
  // The ports are closed meanwhile, so neither a handover nor its cancellation waits for a snapshot.
  if (demand_ && is_handover(demand_) != is_handover(demand) && state_.phase != Phase::loading) interrupt();
  demand_ = demand;
  has_news_ = true;
  changed_.notify_all();
}

void SnapshotAgent::set_moved() {
  const std::lock_guard lock(mutex_);
  has_moved_ = true;
}

void SnapshotAgent::retry_now() {
  const std::lock_guard lock(mutex_);
  has_news_ = true;
  changed_.notify_all();
}

std::string_view SnapshotAgent::closed_reason() const {
  const std::lock_guard lock(mutex_);
  if (state_.is_rolled_back) return kClosedForRestore;
  if (state_.is_restoring() && awaits_health_) return kPortsClosedForHealth;
  if (state_.is_restoring() && !state_.loaded.empty()) return kClosedForLoad;
  return state_.is_restoring() ? kClosedForRestore : state_.is_handing_over() ? kClosedForHandover : "";
}

void SnapshotAgent::run(const std::stop_token& stop) {
  std::chrono::milliseconds pause = kAgentStepEvery;
  WaitStatus waiting;
  // In a cluster this would take a pod, so a killed gateway's hold expires there after an hour.
  for (const sealed::VolumeSpec& each : state_.saved_volumes()) {
    if (!launch_.cluster && follows_copy(each)) const ErasureHold ended(setup_.data, each);
  }
  while (!has_ended_) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, stop, pause, [this] { return has_news_; });
    has_news_ = false;
    if (stop.stop_requested()) return;
    const auto release = release_;
    if (!release) continue;
    const Work work{*release, demand_, has_moved_, interruption_.get_token(), announced_, endpoints_, held_};
    lock.unlock();
    const Result<void> done = step(work);
    if (stop.stop_requested()) return;
    if (!done && state_.phase == Phase::loading) return on_end_(done);
    if (!done) setup_.notify(done.error().text());
    waiting.set(done ? "" : describe_wait(done.error(), "the next attempt"));
    const auto longest = closed_reason().empty() ? kAgentRetryMax : kUrgentRetryMax;
    pause = done ? kAgentStepEvery : std::clamp(2 * pause, kAgentRetryMin, longest);
  }
  on_end_({});
}

Result<void> SnapshotAgent::step(const Work& work) {
  if (state_.is_restoring()) runtime_.permit(work.spec);
  AgentFacts facts{.has_moved = work.has_moved, .holds_release = is_admission_due(work)};
  for (std::optional<SnapshotDemand> demand = work.demand;;) {
    const AgentAction action = next_action(state_.phase, demand, facts);
    HF_CHECK(perform(action, work));
    if (action < AgentAction::load) return {};
    if (action != AgentAction::follow_release) continue;
    facts.has_followed_release = true;
    facts.is_interrupted = work.announced || work.stop.stop_requested();
    has_been_up_ = has_been_up_ || (!facts.is_interrupted && demand != SnapshotDemand::off && runtime_.is_up());
    facts.has_served = has_been_up_ || has_served_;
    // The release's snapshot may have met the demand.
    if (const std::lock_guard lock(mutex_); !demand_ && demand != SnapshotDemand::off) demand = SnapshotDemand::none;
  }
}

Result<void> SnapshotAgent::perform(AgentAction action, const Work& work) {
  if (work.demand && work.demand != SnapshotDemand::due) deferred_since_.reset();
  switch (action) {
    case AgentAction::wait:
      return {};
    case AgentAction::load:
      return load(work);
    case AgentAction::finish_restore:
      return finish_restore(work);
    case AgentAction::delete_volumes: {
      HF_TRY(has_ended_, delete_volumes_if_asked(setup_, state_));
      return {};
    }
    case AgentAction::stay_frozen:
      return stay_frozen(work);
    case AgentAction::save_final:
      if (!state_.applied && !state_.is_restoring()) HF_CHECK(note_applied(work.spec));
      HF_CHECK(save(work, Occasion::handover, prepare_save(work, true)));
      return {};
    case AgentAction::resume:
      HF_CHECK(enter(Phase::serving));
      setup_.notify("no handover waits any more; starting the containers again");
      return {};
    case AgentAction::follow_release:
      return follow_release(work);
    case AgentAction::enter_starting:
      return enter(Phase::starting);
    case AgentAction::enter_serving:
      return enter(Phase::serving);
    case AgentAction::save:
      return save_when_due(work);
    case AgentAction::test: {
      SnapshotTest test{0, "skipped", {}};
      while_interruptible(work, [&] { test = test_snapshot(launch_, work.spec, work.endpoints, work.stop); });
      HF_CHECK(setup_.store.log_tested(test));
      forget_demand();
      return {};
    }
    case AgentAction::admit_held:
      if (work.held) admit_held(work, *work.held);
      return {};
  }
  return {};
}

Result<void> SnapshotAgent::follow_release(const Work& work) {
  if (!state_.applied) HF_CHECK(note_applied(work.spec));
  const Result<void> admitted = admit_release(work);
  if (is_held_) HF_CHECK(run_all(work.stop));
  HF_CHECK(admitted);
  return work.announced || work.stop.stop_requested() ? Result<void>() : note_applied(work.spec);
}

/// Takes the snapshot before a release that was not held for one, and then lets it go ahead whatever the result is.
Result<void> SnapshotAgent::admit_release(const Work& work) {
  const sealed::WorkloadSpec& release = work.announced ? *work.announced : work.spec;
  const std::string hash = to_hex(release.hash(setup_.workload).view());
  Result<void> noted;
  // Under `holdfast dev`, each saved file is a release that the developer waits for.
  if (!launch_.gateway.dev.on_status && work.demand != SnapshotDemand::off && state_.phase == Phase::serving &&
      state_.applied && state_.applied != release && state_.saved_before != hash) {
    const Rollout rollout = work.announced ? Rollout::awaits_snapshot : runtime_.rollout();
    if (rollout == Rollout::earlier_serves) return {};
    if (const Result<void> saved = save_before_release(work, rollout); !saved)
      setup_.notify(saved.error().text() + "; the release goes ahead");
    VolumeState next = state_;
    next.saved_before = hash;
    noted = store(std::move(next));
  }
  runtime_.permit(release);
  const std::lock_guard lock(mutex_);
  if (work.announced == announced_) delays_release_ = false;
  return noted;
}

Result<void> SnapshotAgent::note_applied(const sealed::WorkloadSpec& spec) {
  if (runtime_.rollout() != Rollout::applied && (launch_.cluster || state_.applied)) return {};
  VolumeState next = state_;
  if (next.applied != spec && !next.replaced) next.replaced = next.applied;
  if (!launch_.cluster || next.replaced == spec || (next.replaced && !is_held_ && runtime_.is_up()))
    next.replaced.reset();
  if (next.applied != spec) next.saved_before.clear();
  next.applied = spec;
  return next == state_ ? Result<void>() : store(std::move(next));
}

void SnapshotAgent::forget_demand() {
  const std::lock_guard lock(mutex_);
  saved_at_ = steady_now();
  demand_.reset();
}

Result<void> SnapshotAgent::enter(Phase phase, std::set<std::string> volumes, std::uint64_t last) {
  VolumeState next = state_;
  next.phase = phase;
  next.last = last;
  next.volumes = std::move(volumes);
  return store(std::move(next));
}

Result<void> SnapshotAgent::store(VolumeState next) {
  // A workload without snapshots stores no state.
  if (next.phase != Phase::unknown) HF_CHECK(setup_.data.write_state(next));
  const std::lock_guard lock(mutex_);
  state_ = std::move(next);
  return {};
}

Result<void> SnapshotAgent::run_only(std::set<std::string> containers, const std::stop_token& stop) {
  is_held_ = true;
  has_been_up_ = false;
  return runtime_.limit({true, std::move(containers), state_.phase == Phase::loading, state_.finished_jobs}, stop);
}

Result<void> SnapshotAgent::run_all(const std::stop_token& stop, std::set<std::string> ignoring_health) {
  is_held_ = false;
  return runtime_.limit({.finished_jobs = state_.finished_jobs, .ignoring_health = std::move(ignoring_health)}, stop);
}

Result<void> SnapshotAgent::load(const Work& work) {
  std::set<std::string> written = state_.volumes;
  const auto before_writing = [&](const std::string& volume) {
    written.insert(volume);
    return enter(Phase::loading, written);
  };
  const auto run_these = [&](const std::set<std::string>& containers) { return run_only(containers, work.stop); };
  if (state_.loaded.empty()) {
    VolumeCopier copier(setup_, runtime_, launch_.events, work.stop);
    HF_CHECK(copier.load(work.spec, state_.restored, before_writing, run_these));
  } else if (work.spec == launch_.spec) {
    HF_CHECK(load_existing_data(launch_, runtime_, work.stop, before_writing, run_these));
  } else {
    return fail(Code::conflict, "workload.load.unfinished", "", "the release changed during the load; run this again");
  }
  HF_CHECK(enter(Phase::checking));
  if (setup_.on_loaded) setup_.on_loaded();
  return {};
}

/// Destinations stay closed until the `ready` commands have passed, because the data may have people who were erased
/// since. A health check may fail only for that reason, so it must not keep these commands from running.
Result<void> SnapshotAgent::await_volumes(const Work& work) {
  std::vector<sealed::VolumeSpec> volumes = work.spec.volumes;
  std::erase_if(volumes, [this](const auto& each) {
    return state_.is_rolled_back || each.ready.empty() || !(state_.loaded.empty() || state_.loaded.contains(each.name));
  });
  if (state_.is_rolled_back)
    volumes = {{.name = "mirror", .container = "mirror", .ready = {"holdfast", "mirror", "ready"}}};
  std::set<std::string> needed;
  if (!launch_.cluster) {
    for (const sealed::VolumeSpec& each : volumes) needed.merge(with_dependencies(work.spec, each.container));
  }
  HF_CHECK(run_all(work.stop, needed));
  VolumeCopier copier(setup_, runtime_, launch_.events, work.stop);
  for (const sealed::VolumeSpec& volume : volumes) {
    WaitStatus waiting;
    waiting.set(fmt::format("waiting until volume '{}' is ready", volume.name));
    for (Result<void> ready = copier.await_ready(volume, steady_now() + kBlockerCheckEvery); !ready;
         ready = copier.repeat(volume, "ready", volume.ready, steady_now() + kBlockerCheckEvery)) {
      if (work.stop.stop_requested()) return ready;
      const std::string blocker = find_blocker(work.spec, runtime_.containers(), volume.container);
      const std::string text = fmt::format(
          "waiting for container '{}', which fails, so volume '{}' is not ready; see 'holdfast workload logs'. "
          "Destinations are closed until then. If it needs one, release a version in which 'ready' does not depend on "
          "that",
          blocker, volume.name);
      if (!blocker.empty() && waiting.set(text)) setup_.notify(text);
    }
  }
  return needed.empty() ? Result<void>() : run_all(work.stop);
}

/// After a load the wait is bounded, because a check may call the app's own port. After a restore, it is bounded only
/// for containers that no port needs. A cluster routes only to ready pods by itself.
Result<void> SnapshotAgent::await_health(const Work& work) {
  WaitStatus waiting;
  for (Moment since = steady_now(); !launch_.cluster;) {
    const std::vector<std::string> awaited = not_yet_healthy(work.spec, runtime_.containers());
    if (awaited.empty()) break;
    if (runtime_.is_migrating()) since = steady_now();
    if (steady_now() > since + time_to_start(work.spec) &&
        (!state_.loaded.empty() || needed_for_ports(work.spec, awaited).empty())) {
      setup_.notify(
          fmt::format("warning: the ports open, but these containers are not healthy: {}", fmt::join(awaited, ", ")));
      break;
    }
    if (steady_now() > since + kUpWithin && state_.loaded.empty()) {
      const std::string text = fmt::format(
          "waiting until these containers are healthy on the restored data: {}. See 'holdfast workload logs'. To open "
          "the ports regardless, start once with --restore none",
          fmt::join(awaited, ", "));
      if (waiting.set(text)) setup_.notify(text);
    }
    if (const std::lock_guard lock(mutex_); !awaits_health_) awaits_health_ = true;
    HF_CHECK(sleep_unless_stopped(work.stop, kUpCheckEvery));
  }
  return {};
}

Result<void> SnapshotAgent::finish_restore(const Work& work) {
  HF_CHECK(await_volumes(work));
  if (state_.is_rolled_back) {
    VolumeState next = state_;
    next.is_rolled_back = false;
    next.phase = Phase::serving;
    return store(std::move(next));
  }
  // Destinations open for the health checks, so the restore is logged first.
  if (state_.loaded.empty() && state_.confirmed == 0) {
    const Result<std::uint64_t> logged = setup_.store.log_restored(state_.restored);
    // A version that ends the snapshots meanwhile must not keep the ports closed.
    if (!logged && logged.error().slug != "workload.snapshot.undeclared") HF_CHECK(logged);
    VolumeState next = state_;
    next.confirmed = logged.value_or(0);
    HF_CHECK(store(std::move(next)));
  }
  const std::string restored = fmt::format("restored snapshot {}", state_.restored);
  const bool is_healthy = launch_.cluster || not_yet_healthy(work.spec, runtime_.containers()).empty();
  if (state_.loaded.empty() && !is_healthy) setup_.notify(restored + "; the ports open once the app is healthy");
  HF_CHECK(await_health(work));
  HF_CHECK(enter(Phase::serving));
  if (state_.loaded.empty()) {
    if (is_healthy) setup_.notify(restored);
    return {};
  }
  std::vector<std::string> names;
  names.reserve(state_.loaded.size());
  for (const auto& each : state_.loaded) names.push_back(each.first);
  setup_.notify(fmt::format("loaded the existing data into: {}", fmt::join(names, ", ")));
  return {};
}

Result<void> SnapshotAgent::prepare_save(const Work& work, bool is_final) {
  if (state_.phase == Phase::checking)
    return fail(Code::unavailable, "workload.snapshot.unstarted", "", "the restore of these volumes has not finished");
  // One container that keeps failing must not prevent the snapshots of volumes that have served.
  const auto await_up = [&]() -> Result<bool> {
    for (const Moment until = steady_now() + kUpWithin; !runtime_.is_up();) {
      if (steady_now() > until) return false;
      HF_CHECK(sleep_unless_stopped(work.stop, kUpCheckEvery));
    }
    return true;
  };
  const bool was_held = is_held_;
  if (!was_held && !has_been_up_ && (!state_.applied || state_.applied == work.spec)) {
    HF_TRY(has_been_up_, await_up());
  }
  if (!has_been_up_ && !has_served_ && (state_.phase == Phase::unknown || state_.phase == Phase::starting)) {
    HF_TRY(const auto earlier, setup_.store.list());
    if (!earlier.empty() || !is_final) {
      return fail(Code::unavailable, "workload.snapshot.unstarted", "",
                  "the workload has never started completely on these volumes; see 'holdfast workload list'");
    }
  }
  HF_CHECK(note_applied(work.spec));
  if (!state_.applied)
    return fail(Code::unavailable, "workload.snapshot.unstarted", "",
                "the release in force is not applied, and no earlier one is known; correct its rollout");
  if (!is_final) return {};
  // A cluster's Jobs get time to finish.
  if (!launch_.cluster && state_.phase == Phase::serving && runtime_.is_migrating()) return rollout_advanced();
  HF_CHECK(enter(Phase::freezing));
  setup_.notify("a handover waits; stopping the containers for the last snapshot");
  HF_CHECK(run_only(state_.containers_for_saving(), work.stop));
  if (was_held) HF_CHECK(await_up());
  return {};
}

Result<void> SnapshotAgent::save_before_release(const Work& work, Rollout rollout) {
  Result<void> prepared;
  if (rollout == Rollout::applied || (is_held_ && !state_.containers_for_saving().empty())) {
    prepared = fail(Code::unavailable, "workload.snapshot.unstarted", "",
                    "the containers of the earlier release have stopped");
  } else if (runtime_.is_migrating()) {
    prepared = rollout_advanced();
  }
  if (prepared) setup_.notify("taking a snapshot before the new release");
  std::stop_source late;
  const std::stop_callback on_stop(work.stop, [&late] { late.request_stop(); });
  // While the containers are held, the site is down.
  const std::jthread timer(
      [&late, within = is_held_ ? kUpWithin : kReleaseSnapshotWithin](const std::stop_token& done) {
        if (sleep_unless_stopped(done, within)) late.request_stop();
      });
  HF_CHECK(save({work.announced ? *work.announced : work.spec, work.demand, false, late.get_token(), {}, {}},
                Occasion::release, prepared));
  return {};
}

Result<void> SnapshotAgent::save_when_due(const Work& work) {
  Occasion occasion = Occasion::due;
  if (state_.phase == Phase::serving && runtime_.is_migrating()) {
    if (!deferred_since_) {
      deferred_since_ = steady_now();
      setup_.notify("a snapshot is due, and waits until the release's migration has ended");
    }
    if (steady_now() < *deferred_since_ + kMigrationWithin) {
      static_cast<void>(sleep_unless_stopped(work.stop, kMigrationCheckEvery).has_value());
      return {};
    }
    occasion = Occasion::long_migration;
  }
  deferred_since_.reset();
  HF_TRY(const std::uint64_t good, save(work, occasion, prepare_save(work, false)));
  if (good != 0) admission_.retry_at = {};
  return {};
}

Result<std::uint64_t> SnapshotAgent::save(const Work& work, Occasion occasion, const Result<void>& prepared) {
  if (work.stop.stop_requested() && occasion != Occasion::release) return 0U;
  const bool is_final = occasion == Occasion::handover;
  const Hash release = applied_release().value_or(Hash());
  HF_TRY(const auto writer, setup_.store.begin(count_progress(setup_.notify, "reading the data for a snapshot"),
                                               is_final || occasion == Occasion::release));
  SnapshotSaver::Request request{state_, work.spec, work.stop};
  if (is_final) request.stop_containers = [&] { return run_only({}, work.stop); };
  bool is_good = false;
  Result<std::uint64_t> saved = [&]() -> Result<std::uint64_t> {
    HF_CHECK(prepared);
    HF_TRY(const bool is_sound, SnapshotSaver(setup_, runtime_, launch_.events, request, *writer, known_).write());
    HF_CHECK(sleep_unless_stopped(work.stop, {}));
    if (!is_final && occasion != Occasion::long_migration && runtime_.is_migrating()) return rollout_advanced();
    is_good = is_sound && occasion != Occasion::long_migration;
    return writer->end(is_final  ? SnapshotResult::final
                       : is_good ? SnapshotResult::saved
                                 : SnapshotResult::marked,
                       release);
  }();
  if (!saved) {
    // The snapshot before a release continues this one, so it has not failed.
    if (const std::lock_guard lock(mutex_); occasion == Occasion::due && work.stop.stop_requested() &&
                                            !thread_.get_stop_token().stop_requested() &&
                                            (announced_ || release_.get() != &work.spec))
      return 0U;
    saved.error().what.insert(0, "no snapshot was saved: ");
    if (!writer->end(SnapshotResult::failed, release)) saved.error().what += ". This failure could not be logged";
  }
  HF_TRY(const std::uint64_t id, std::move(saved));
  forget_demand();
  VolumeState next = state_;
  next.confirmed = id;
  if (!launch_.cluster) next.saved_before.clear();
  if (is_final) {
    next.phase = Phase::frozen;
    next.last = id;
    for (const sealed::VolumeSpec& each : state_.saved_volumes()) next.volumes.insert(each.name);
  }
  HF_CHECK(store(std::move(next)));
  setup_.notify(
      is_good
          ? fmt::format("saved snapshot {}{}", id, is_final ? ", the last before the handover" : "")
          : fmt::format("snapshot {} is marked, because data may be missing or torn; it does not count as good", id));
  return is_good ? id : 0;
}

Result<void> SnapshotAgent::stay_frozen(const Work& work) {
  if (state_.phase == Phase::frozen) return {};
  HF_CHECK(run_only({}, work.stop));
  // The gateway may have been killed just after the server stored the snapshot.
  HF_TRY(const auto all, setup_.store.list());
  const auto last = std::ranges::find(all, setup_.machine, &SnapshotInfo::machine);
  if (state_.phase != Phase::freezing || last == all.end() || !last->final) return enter(Phase::frozen);
  return enter(Phase::frozen, volumes_in(*last), last->snapshot);
}

}  // namespace holdfast::workload
