#include "workload/snapshots/scratch.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/size_text.h"
#include "workload/port_probe.h"
#include "workload/sandbox.h"
#include "workload/snapshots/awaited.h"
#include "workload/snapshots/lifecycle.h"
#include "workload/snapshots/volume_dump.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kTestStartsWithin{300}, kTestStaysUpFor{3};
constexpr std::chrono::milliseconds kTestCheckEvery{200};
constexpr std::uint64_t kTestRestartsMax = 6;
constexpr std::chrono::seconds kTestLastsMin = std::chrono::hours(1), kTestLastsMax = std::chrono::hours(24);
constexpr int kTestTimeouts = 4;

/// The app that serves keeps 1 GiB, or a twentieth of a small disk.
Result<void> require_room(const std::string& folder, std::uint64_t bytes) {
  std::error_code unknown;
  const auto space = std::filesystem::space(folder, unknown);
  bytes += std::min<std::uint64_t>(1U << 30, space.capacity / 20);
  if (!unknown && space.available >= bytes) return {};
  return fail(Code::unavailable, "workload.snapshot.room", folder,
              fmt::format("the copy needs {} of free space here, and there is {}", size_text(bytes),
                          size_text(unknown ? 0 : space.available)));
}

bool has_failed_to_start(const std::vector<ContainerState>& containers) {
  // An app may exit until its database is healthy.
  const bool is_starting = std::ranges::count(containers, "starting", &ContainerState::state) > 0;
  return std::ranges::any_of(containers, [is_starting](const ContainerState& each) {
    return each.state == "failed" || each.is_undecided ||
           (!is_starting && (each.state == "unhealthy" ||
                             (each.restarts > kTestRestartsMax && !each.has_process && each.state == "restarting")));
  });
}

Launch scratch_launch(const Launch& live, const ScratchRequest& request, const DisposableFolder& copy) {
  Launch out = live;
  out.spec = request.spec;
  // The bundles mount the shared images, so they must be outside the folder that is deleted.
  out.pod.runtime_folder += "-test";
  out.pod.is_expendable = true;
  out.pod.volumes_folder = copy.volumes();
  if (!request.has_live_secrets) out.pod.secrets_folder = copy.path() + "/secrets";
  const auto print = [&live, &request](const std::string& container, std::string_view line) {
    live.events.on_output(container, fmt::format("[{}] {}", request.label, line));
  };
  out.events.on_output = print;
  out.events.on_exit = [print](const sealed::ContainerSpec& container, int exit_code) {
    print(container.name, fmt::format("[exited with code {}]", exit_code));
    return container.restarts_after(exit_code);
  };
  if (out.events.on_undecided) {
    out.events.on_undecided = [print](const std::string& container) {
      print(container, "[the outcome of this task was unknown when the snapshot was taken]");
      return "";
    };
  }
  // This gateway gets no policy and has no vault, so it only answers lookups.
  out.gateway.vault.reset();
  out.gateway.dev = {};
  out.gateway.resolves_all_names = true;
  return out;
}

Result<void> run_in_copy(const Launch& live, const ScratchRequest& request, const std::stop_token& stop,
                         const std::function<Result<void>(const Scratch&)>& work) {
  HF_TRY(const auto copy, DisposableFolder::create(live.pod.volumes_folder));
  const Launch launch = scratch_launch(live, request, *copy);
  const auto data = open_local_data(launch);
  SnapshotSetup setup{live.snapshots->store, *data, live.pod.name, live.snapshots->machine,
                      [&](const std::string& text) { live.snapshots->notify(request.label + ": " + text); }};
  setup.schema_check = live.snapshots->schema_check;
  HF_TRY(const VolumeState state,
         begin_restore(setup, request.spec, request.snapshot,
                       {request.snapshot.snapshot, false, copy->path() + "/secrets", copy->path() + "/images", true}));
  // As in a restore, the release may have newer secrets than the snapshot.
  if (launch.fetch_secrets) HF_CHECK(launch.fetch_secrets(request.spec, launch.pod.secrets_folder));
  HF_TRY(const SandboxNetwork network, SandboxNetwork::create());
  Sandbox sandbox(launch, network, nullptr);
  HF_CHECK(sandbox.prepare(launch.events));
  sandbox.serve_in_background();
  VolumeCopier copier(setup, sandbox.runtime(), launch.events, stop);
  const Scratch scratch{launch, setup, network, sandbox.runtime(), copier, state, stop};
  HF_CHECK(scratch.run_only({}));
  sandbox.runtime().start_staged();
  return work(scratch);
}

}  // namespace

Result<void> Scratch::run_only(const std::set<std::string>& containers) const {
  return runtime.limit({true, containers, true, state.finished_jobs}, stop);
}

Result<void> Scratch::restore(const sealed::WorkloadSpec& spec, const VolumeCopier::OnVolume& after_writing) const {
  return copier.load(
      spec, state.restored, [](const std::string&) { return Result<void>(); },
      std::bind_front(&Scratch::run_only, this), after_writing);
}

Result<void> Scratch::await_started(const sealed::WorkloadSpec& spec, const std::vector<Policy::Entry>& endpoints,
                                    Tasks tasks) const {
  const auto is_served = [&](const Policy::Entry& each) {
    return !each.rule.host.empty() || accepts_connection(runtime, network, each.rule);
  };
  const std::chrono::seconds within = time_to_start(spec) + std::chrono::minutes(1);
  Moment since = steady_now(), down_at = since;
  while (steady_now() < since + within && !has_failed_to_start(runtime.containers())) {
    if (tasks == Tasks::take_their_time && runtime.is_migrating()) since = steady_now();
    if (!runtime.is_up() || !std::ranges::all_of(endpoints, is_served)) down_at = steady_now();
    if (steady_now() - down_at > kTestStaysUpFor) break;
    HF_CHECK(sleep_unless_stopped(stop, kTestCheckEvery));
  }
  if (steady_now() - down_at <= kTestStaysUpFor || has_failed_to_start(runtime.containers())) {
    return fail(Code::unavailable, "workload.snapshot.unstarted", "",
                "on the restored data, a container keeps exiting or is unhealthy, or a port is not served");
  }
  const std::set<std::string> containers = containers_of_app(spec);
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (containers.contains(each.container)) HF_CHECK(copier.await_ready(each, steady_now() + kTestStartsWithin));
  }
  return {};
}

Result<bool> Scratch::fits_schema(const sealed::WorkloadSpec& spec) const {
  if (!setup.schema_check) return true;
  const SchemaCheck check = setup.schema_check(spec);
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.container != check.container) continue;
    std::vector<std::string> words;
    if (is_postgres(each)) {
      HF_TRY(const PostgresOwner owner, copier.await_postgres(each, steady_now() + kTestStartsWithin));
      words = postgres_schema_command(owner, check);
    } else if (is_mysql(each)) {
      HF_TRY(const MysqlOwner owner, copier.await_mysql(each, steady_now() + kTestStartsWithin));
      words = mysql_schema_command(owner, check);
    }
    const Result<void> checked = copier.repeat(each, "mapping", words, steady_now());
    if (!checked && checked.error().slug == "workload.command.failed") return false;
    HF_CHECK(checked);
  }
  return true;
}

Result<void> in_scratch(const Launch& live, const ScratchRequest& request, const std::stop_token& stop,
                        const std::function<Result<void>(const Scratch&)>& work) {
  HF_CHECK(require_room(live.pod.volumes_folder, request.snapshot.size_bytes));
  // A loaded dump can be much larger than its snapshot, and must not fill the disk of the app that serves.
  std::stop_source ended;
  const std::stop_callback on_stop(stop, [&ended] { ended.request_stop(); });
  Result<void> room;
  // A restore has no time limit, but no snapshot is taken during a test.
  std::chrono::seconds longest = kTestLastsMin;
  for (const sealed::VolumeSpec& each : request.spec.volumes)
    longest += kTestTimeouts * std::chrono::seconds(each.timeout_s);
  std::jthread guard([&, until = steady_now() + std::min(longest, kTestLastsMax)](const std::stop_token& done) {
    while (room && sleep_unless_stopped(done, kTestCheckEvery)) {
      room = require_room(live.pod.volumes_folder, 0);
      if (steady_now() > until)
        room = fail(Code::unavailable, "workload.command.timeout", "", "this has taken too long, and was ended");
    }
    if (!room) ended.request_stop();
  });
  const Result<void> done = run_in_copy(live, request, ended.get_token(), work);
  guard = {};
  return room ? done : room;
}

bool is_inconclusive(const Error& error, const std::stop_token& stop) {
  return stop.stop_requested() || error.code == Code::refused || error.slug.starts_with("http.") ||
         error.slug == "workload.snapshot.room";
}

std::set<std::string> containers_of_app(const sealed::WorkloadSpec& spec) {
  std::set<std::string> out;
  for (const sealed::ContainerSpec& each : spec.containers) out.insert(each.name);
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (is_mirror(each)) out.erase(each.container);
  }
  return out;
}

}  // namespace holdfast::workload
