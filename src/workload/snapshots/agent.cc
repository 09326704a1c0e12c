#include "workload/snapshots/agent.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "workload/snapshots/format.h"
#include "workload/snapshots/lifecycle.h"

namespace holdfast::workload {
namespace {

using SaveMethod = sealed::VolumeSpec::Method;

constexpr std::chrono::milliseconds kAgentStepEvery{500}, kUpCheckEvery{100};
constexpr std::chrono::milliseconds kAgentRetryMin{1000}, kAgentRetryMax{600'000}, kUrgentRetryMax{30'000};
constexpr std::chrono::seconds kUpWithin{60};

std::set<std::string> containers_for_saving(const sealed::WorkloadSpec& spec) {
  std::set<std::string> out;
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.method == SaveMethod::command) out.insert(each.container);
    out.insert(each.needs.begin(), each.needs.end());
  }
  return out;
}

void add_image_parts(const SnapshotSetup& setup, const std::vector<Hash>& images, const std::stop_token& stop,
                     std::vector<SnapshotPart>& parts) {
  for (const Hash& image : std::set(images.begin(), images.end())) {
    if (ByteSource source = setup.data.image_source(image, stop)) {
      parts.push_back({image_part(image), std::move(source), true});
    } else {
      setup.notify(
          fmt::format("the snapshot lacks the image {}, because an earlier build did not keep its layers; "
                      "restart with its file as --image",
                      sealed::image_digest_text(image)));
    }
  }
}

}  // namespace

SnapshotAgent::SnapshotAgent(const SnapshotSetup& setup, Runtime& runtime, const PodEvents& events, OnEnd on_end)
    : setup_(setup), runtime_(runtime), events_(events), on_end_(std::move(on_end)), state_(setup.state) {
  // Nothing has started, so neither call can block or fail.
  static_cast<void>(state_.phase == Phase::loading || state_.is_handing_over() ? run_only({}, {}) : run_all({}));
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
  interrupt();
  has_news_ = true;
  changed_.notify_all();
}

void SnapshotAgent::set_demand(SnapshotDemand demand, Moment asked) {
  const std::lock_guard lock(mutex_);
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

std::string_view SnapshotAgent::closed_reason() const {
  const std::lock_guard lock(mutex_);
  return state_.is_restoring() ? kClosedForRestore : state_.is_handing_over() ? kClosedForHandover : "";
}

void SnapshotAgent::run(const std::stop_token& stop) {
  std::chrono::milliseconds pause = kAgentStepEvery;
  while (!has_ended_) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, stop, pause, [this] { return has_news_; });
    has_news_ = false;
    if (stop.stop_requested()) return;
    const auto release = release_;
    if (!release) continue;
    const Work work{*release, demand_, has_moved_, interruption_.get_token()};
    lock.unlock();
    const Result<void> done = step(work);
    if (stop.stop_requested()) return;
    if (!done && state_.phase == Phase::loading) return on_end_(done);
    if (!done) setup_.notify(done.error().text());
    const auto longest = closed_reason().empty() ? kAgentRetryMax : kUrgentRetryMax;
    pause = done ? kAgentStepEvery : std::clamp(2 * pause, kAgentRetryMin, longest);
  }
  on_end_({});
}

Result<void> SnapshotAgent::step(const Work& work) {
  if (state_.phase == Phase::loading) HF_CHECK(load(work));
  if (state_.phase == Phase::checking)
    return work.demand == SnapshotDemand::final ? save(work, true) : finish_restore(work);
  if (work.has_moved) {
    HF_TRY(has_ended_, delete_volumes_if_asked(setup_, state_));
    return {};
  }
  if (!work.demand) return {};
  if (work.demand == SnapshotDemand::frozen) return stay_frozen(work);
  if (work.demand == SnapshotDemand::final) return save(work, true);
  if (state_.is_handing_over()) {
    HF_CHECK(enter(Phase::serving));
    setup_.notify("no handover waits any more; starting the containers again");
  }
  if (is_held_) HF_CHECK(run_all(work.stop));
  if (work.demand == SnapshotDemand::off) return {};
  if (state_.phase == Phase::unknown) HF_CHECK(enter(Phase::starting));
  has_been_up_ = has_been_up_ || runtime_.is_up();
  if (state_.phase == Phase::starting && has_been_up_) HF_CHECK(enter(Phase::serving));
  return work.demand == SnapshotDemand::due ? save(work, false) : Result<void>();
}

Result<void> SnapshotAgent::enter(Phase phase, std::set<std::string> volumes, std::uint64_t last) {
  VolumeState next{phase, state_.restored, last, std::move(volumes), state_.finished_jobs};
  HF_CHECK(setup_.data.write_state(next));
  const std::lock_guard lock(mutex_);
  state_ = std::move(next);
  return {};
}

Result<void> SnapshotAgent::run_only(std::set<std::string> containers, const std::stop_token& stop) {
  is_held_ = true;
  has_been_up_ = false;
  return runtime_.limit({true, std::move(containers), state_.phase == Phase::loading, state_.finished_jobs}, stop);
}

Result<void> SnapshotAgent::run_all(const std::stop_token& stop) {
  is_held_ = false;
  return runtime_.limit({.finished_jobs = state_.finished_jobs}, stop);
}

Result<void> SnapshotAgent::load(const Work& work) {
  HF_TRY(const boost::json::value contents, read_json_part(setup_.store, state_.restored, kContentsPart));
  std::vector<sealed::VolumeSpec> volumes = work.spec.volumes;
  std::erase_if(volumes, [&](const auto& each) {
    return json_string(json_member(contents, "volumes"), each.name) != form_of(each);
  });
  if (volumes.size() != json_object(contents, "volumes").size())
    return fail(Code::conflict, "workload.restore.release", "",
                "the release changed during the restore; run this again");
  std::ranges::stable_partition(volumes, [](const auto& each) { return each.restore.empty(); });
  HF_CHECK(run_only({}, work.stop));
  VolumeCopier copier(setup_, runtime_, events_, work.stop);
  std::set<std::string> written, running;
  for (const sealed::VolumeSpec& volume : volumes) {
    HF_CHECK(setup_.data.require_unused(volume.name, work.stop));
    written.insert(volume.name);
    HF_CHECK(enter(Phase::loading, written));
    if (volume.restore.empty()) HF_CHECK(copier.restore(volume, state_.restored));
  }
  setup_.data.detach();
  for (const sealed::VolumeSpec& volume : volumes) {
    if (volume.restore.empty()) continue;
    running.insert(volume.container);
    HF_CHECK(run_only(running, work.stop));
    HF_CHECK(copier.restore(volume, state_.restored));
  }
  return enter(Phase::checking);
}

Result<void> SnapshotAgent::finish_restore(const Work& work) {
  HF_CHECK(run_all(work.stop));
  VolumeCopier copier(setup_, runtime_, events_, work.stop);
  for (const sealed::VolumeSpec& volume : work.spec.volumes) HF_CHECK(copier.await_ready(volume));
  const Result<void> logged = setup_.store.log_restored(state_.restored);
  // A version that ends the snapshots meanwhile must not keep the ports closed.
  if (!logged && logged.error().slug != "workload.snapshot.undeclared") HF_CHECK(logged);
  HF_CHECK(enter(Phase::serving));
  setup_.notify(fmt::format("restored snapshot {}", state_.restored));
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
  if (!was_held && !has_been_up_) {
    HF_TRY(has_been_up_, await_up());
  }
  if (!has_been_up_ && (state_.phase == Phase::unknown || state_.phase == Phase::starting)) {
    HF_TRY(const auto earlier, setup_.store.list());
    if (!earlier.empty() || !is_final) {
      return fail(Code::unavailable, "workload.snapshot.unstarted", "",
                  "the workload has never started completely on these volumes; see 'holdfast workload list'");
    }
  }
  if (!is_final) return {};
  HF_CHECK(enter(Phase::freezing));
  setup_.notify("a handover waits; stopping the containers for the last snapshot");
  HF_CHECK(run_only(containers_for_saving(work.spec), work.stop));
  if (was_held) HF_CHECK(await_up());
  return {};
}

Result<std::string> SnapshotAgent::describe_contents(const sealed::WorkloadSpec& spec) const {
  HF_TRY(const std::set<std::string> jobs, setup_.data.finished_jobs());
  boost::json::object forms;
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.method != SaveMethod::none) forms[each.name] = form_of(each);
  }
  return boost::json::serialize(
      boost::json::object{{"volumes", std::move(forms)}, {"finished_jobs", boost::json::value_from(jobs)}});
}

Result<void> SnapshotAgent::save(const Work& work, bool is_final) {
  const Result<void> prepared = prepare_save(work, is_final);
  if (work.stop.stop_requested()) return {};
  VolumeCopier copier(setup_, runtime_, events_, work.stop);
  std::vector<SnapshotPart> parts;
  const auto add_part = [&parts](std::string name, ByteSource source) {
    parts.push_back({std::move(name), std::move(source)});
  };
  std::string contents;
  add_part(kContentsPart, [&](const ByteSink& sink) -> Result<void> {
    HF_CHECK(prepared);  // The store logs the failure of a part.
    HF_TRY(contents, describe_contents(work.spec));
    return sink(contents);
  });
  add_image_parts(setup_, work.spec.images(), work.stop, parts);
  std::vector<sealed::VolumeSpec> volumes = work.spec.volumes;
  std::erase_if(volumes, [](const auto& each) { return each.method == SaveMethod::none; });
  // The last snapshot reads the files after the commands' containers have stopped too.
  if (is_final)
    std::ranges::stable_partition(volumes, [](const auto& each) { return each.method == SaveMethod::command; });
  std::set<std::string> names;
  for (const sealed::VolumeSpec& volume : volumes) {
    names.insert(volume.name);
    add_part(volume_part(volume.name), [&](const ByteSink& sink) -> Result<void> {
      if (volume.method == SaveMethod::command) return copier.save_by_command(volume, sink);
      if (is_final) HF_CHECK(run_only({}, work.stop));
      return copier.save_files(volume, !is_final, sink);
    });
  }
  add_part(kSecretsPart, [&](const ByteSink& sink) -> Result<void> {
    if (is_final) HF_CHECK(run_only({}, work.stop));
    // The volumes may have the results of a Job that the contents do not list, and a restore would repeat it.
    if (!is_final && describe_contents(work.spec) != contents)
      return fail(Code::unavailable, "workload.snapshot.rollout", "", "a rollout advanced meanwhile; trying again");
    HF_TRY(const auto secrets, setup_.data.secrets(work.spec));
    return sink(boost::json::serialize(boost::json::value_from(secrets)));
  });
  Result<std::uint64_t> saved = setup_.store.save(parts, is_final);
  if (!saved) saved.error().what.insert(0, "no snapshot was saved: ");
  HF_TRY(const std::uint64_t id, std::move(saved));
  {
    const std::lock_guard lock(mutex_);
    saved_at_ = steady_now();
    demand_.reset();
  }
  if (is_final) HF_CHECK(enter(Phase::frozen, std::move(names), id));
  setup_.notify(fmt::format("saved snapshot {}{}", id, is_final ? ", the last before the handover" : ""));
  return {};
}

Result<void> SnapshotAgent::stay_frozen(const Work& work) {
  if (state_.phase == Phase::frozen) return {};
  HF_CHECK(run_only({}, work.stop));
  // The gateway may have been killed just after the server stored the snapshot.
  HF_TRY(const auto all, setup_.store.list());
  const auto last = std::ranges::find(all, setup_.machine, &SnapshotInfo::machine);
  if (state_.phase != Phase::freezing || last == all.end() || !last->is_final) return enter(Phase::frozen);
  return enter(Phase::frozen, volumes_in(*last), last->id);
}

}  // namespace holdfast::workload
