#include "workload/snapshots/rehearsal.h"

#include <fmt/format.h>

#include "base/disk_space.h"
#include "protocol/mirror.h"
#include "workload/port_probe.h"
#include "workload/sandbox/pod.h"
#include "workload/snapshots/awaited.h"
#include "workload/snapshots/scratch.h"
#include "workload/snapshots/volume_dump.h"

namespace holdfast::workload {
namespace {

/// An app may answer 502 to 504 for as long as it starts. Another error gets only this long.
constexpr std::chrono::seconds kErrorPageLastsMax{15};
constexpr std::chrono::milliseconds kFrontPageCheckEvery{500};
constexpr std::chrono::seconds kMirrorAnswersWithin{60};

/// The saved volume of the trustee's mirror. Null without one, and if its database is outside the snapshot.
const sealed::VolumeSpec* find_mirror_volume(const sealed::WorkloadSpec& spec) {
  const auto found = std::ranges::find_if(spec.volumes, is_mirror);
  return spec.has_mirror() && found != spec.volumes.end() ? &*found : nullptr;
}

std::set<std::string> names_of_containers(const sealed::WorkloadSpec& spec) {
  std::set<std::string> out;
  for (const sealed::ContainerSpec& each : spec.containers) out.insert(each.name);
  return out;
}

bool is_meant_to_end(const sealed::WorkloadSpec& spec, const std::string& name) {
  return std::ranges::any_of(spec.containers, [&name](const sealed::ContainerSpec& each) {
    return (each.name == name && each.is_task()) || awaits_end_of(each, name);
  });
}

Result<void> await_front_page(const Scratch& scratch, const sealed::WorkloadSpec& spec, const Policy::Entry& port) {
  for (const Moment since = steady_now();;) {
    const int status = front_page_status(scratch.runtime, scratch.network, port);
    if (status > 0 && status < 500) return {};
    const bool is_starting = status == 0 || (status >= 502 && status <= 504);
    if (steady_now() > since + (is_starting ? time_to_start(spec) : kErrorPageLastsMax)) break;
    HF_CHECK(sleep_unless_stopped(scratch.stop, kFrontPageCheckEvery));
  }
  return fail(Code::unavailable, "workload.snapshot.unstarted", port.rule.name,
              "this port answers GET / with a server error, or not at all");
}

/// The steps of one rehearsal. `step_` names the present one, and is empty while a failure is not the release's fault.
class Rehearser {
 public:
  explicit Rehearser(const Rehearsal& rehearsal) : rehearsal_(rehearsal), next_(rehearsal.next) {}
  const std::string& step() const { return step_; }

  Result<void> run(const Scratch& scratch) {
    HF_CHECK(scratch.restore(rehearsal_.serving));
    HF_CHECK(note_uploads(scratch));
    HF_CHECK(upgrade(scratch));
    step_ = "ports";
    for (const Policy::Entry& each : rehearsal_.endpoints) {
      if (each.rule.is_https) HF_CHECK(await_front_page(scratch, next_, each));
    }
    step_ = "mapping";
    HF_TRY(const bool fits, scratch.fits_schema(next_));
    if (!fits)
      return fail(Code::invalid, "mirror.mapping", "", "the mirror's mapping does not fit the migrated schema");
    HF_CHECK(try_mirror(scratch));
    step_ = "containers";
    return scratch.runtime.is_up() ? Result<void>() : scratch.await_started(next_, {}, Scratch::Tasks::count);
  }

 private:
  static Result<void> ask_mirror(const Scratch& scratch, const sealed::VolumeSpec& volume, const char* step,
                                 Moment until) {
    return scratch.copier.repeat(volume, step, {"holdfast", "mirror", "run", "--rehearse", step}, until);
  }

  /// The file makes the mirror accept these steps, which it must never take on live data.
  static Result<void> mark_as_copy(const Scratch& scratch, const sealed::VolumeSpec& volume) {
    const ByteSource nothing = [](const ByteSink&) { return Result<void>(); };
    const std::string script = R"(: >"$0"; chown --reference=. "$0")";
    HF_CHECK(scratch.setup.data.run_tool(volume.name, {"sh", "-ec", script, protocol::kRehearsalFile}, {nothing}));
    return {};
  }

  /// The serving release's mapping says which uploads exist before the migration.
  Result<void> note_uploads(const Scratch& scratch) {
    const sealed::VolumeSpec* const volume = find_mirror_volume(rehearsal_.serving);
    if (!volume || !find_mirror_volume(next_)) return {};
    HF_CHECK(mark_as_copy(scratch, *volume));
    std::set<std::string> running(volume->needs.begin(), volume->needs.end());
    running.insert(volume->container);
    HF_CHECK(scratch.run_only(running));
    // The next release may be the one that corrects the mapping.
    if (!ask_mirror(scratch, *volume, "sample", steady_now() + kMirrorAnswersWithin))
      scratch.setup.notify("the serving release's uploads could not be listed, so they are not checked");
    has_marked_ = true;
    return sleep_unless_stopped(scratch.stop, {});
  }

  Result<void> upgrade(const Scratch& scratch) {
    step_ = "containers";
    HF_CHECK(scratch.runtime.stage(next_));
    scratch.runtime.stop_replaced();
    HF_CHECK(scratch.run_only(names_of_containers(next_)));
    scratch.runtime.start_staged();
    Result<void> started = scratch.await_started(next_, rehearsal_.endpoints, Scratch::Tasks::take_their_time);
    if (started) return started;
    if (scratch.runtime.is_up()) step_ = "ports";
    for (const ContainerState& each : scratch.runtime.containers()) {
      if (is_meant_to_end(next_, each.name) && each.state != "finished" && each.state != "waiting") step_ = "tasks";
    }
    return started;
  }

  Result<void> try_mirror(const Scratch& scratch) {
    const sealed::VolumeSpec* const volume = find_mirror_volume(next_);
    if (!volume) return {};
    if (!has_marked_) HF_CHECK(mark_as_copy(scratch, *volume));
    for (const char* const step : {"mapping", "uploads", "erasure"}) {
      step_ = step;
      HF_CHECK(ask_mirror(scratch, *volume, step, steady_now()));
    }
    return {};
  }

  const Rehearsal& rehearsal_;
  const sealed::WorkloadSpec& next_;
  std::string step_;
  bool has_marked_ = false;
};

/// The trustee provides secrets, disk space and tools.
bool is_fault_of_machine(const Error& error) {
  return is_out_of_space(error) || error.slug.starts_with("workload.secret.") || error.slug.starts_with("file.") ||
         error.slug == "workload.system" || error.slug == "workload.tool.missing";
}

}  // namespace

Result<std::string> rehearse(const Launch& live, const Rehearsal& rehearsal, const std::stop_token& stop) {
  HF_TRY(const std::vector<SnapshotInfo> all, live.snapshots->store.list());
  const auto snapshot = std::ranges::find(all, rehearsal.snapshot, &SnapshotInfo::snapshot);
  if (snapshot == all.end()) return fail(Code::not_found, "workload.snapshot.unknown", "", "its snapshot has expired");
  Rehearser rehearser(rehearsal);
  const Result<void> ran = in_scratch(live, {"rehearsal", rehearsal.serving, *snapshot, true}, stop,
                                      std::bind_front(&Rehearser::run, &rehearser));
  if (ran) return "";
  if (rehearser.step().empty() || is_inconclusive(ran.error(), stop) || is_fault_of_machine(ran.error()))
    return std::unexpected<Error>(ran.error());
  live.snapshots->notify("rehearsal: " + ran.error().text());
  return rehearser.step();
}

}  // namespace holdfast::workload
