#include "workload/snapshots/restore_trial.h"

#include <fmt/format.h>
#include <poll.h>

#include <filesystem>

#include "base/size_text.h"
#include "workload/sandbox.h"
#include "workload/snapshots/awaited.h"
#include "workload/snapshots/comparison.h"
#include "workload/snapshots/format.h"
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
              fmt::format("the test needs {} of free space here, and there is {}", size_text(bytes),
                          size_text(unknown ? 0 : space.available)));
}

bool accepts_connection(const Runtime& runtime, const SandboxNetwork& network, const EndpointRule& port) {
  for (const IpAddress& address : runtime.addresses_of(port.name)) {
    const Tcp::endpoint to = to_endpoint(address, port.port);
    const Descriptor socket = network.open_socket(to.protocol().family(), SOCK_STREAM);
    if (!socket || (::connect(socket.get(), to.data(), static_cast<socklen_t>(to.size())) != 0 && errno != EINPROGRESS))
      continue;
    pollfd connected{socket.get(), POLLOUT, 0};
    if (poll(&connected, 1, 1000) == 1 && connected.revents == POLLOUT) return true;
  }
  return false;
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

Result<void> await_started(const Runtime& runtime, std::chrono::seconds within, const SandboxNetwork& network,
                           const std::vector<EndpointRule>& endpoints, const std::stop_token& stop) {
  const auto is_served = [&](const EndpointRule& each) {
    return !each.host.empty() || accepts_connection(runtime, network, each);
  };
  Moment down_at = steady_now();
  for (const Moment until = down_at + within; steady_now() < until && !has_failed_to_start(runtime.containers());) {
    if (!runtime.is_up() || !std::ranges::all_of(endpoints, is_served)) down_at = steady_now();
    if (steady_now() - down_at > kTestStaysUpFor) return {};
    HF_CHECK(sleep_unless_stopped(stop, kTestCheckEvery));
  }
  return fail(Code::unavailable, "workload.snapshot.unstarted", "",
              "on the restored data, a container keeps exiting or is unhealthy, or a port is not served; see the lines "
              "with [test] in "
              "the workload's output file");
}

/// After a restore, the app stays closed until its mirror has repeated the later erasures.
Result<bool> fits_schema(const SchemaCheck& check, const sealed::WorkloadSpec& spec, VolumeCopier& copier) {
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

/// Returns why the snapshot is not proven.
Result<std::vector<std::string>> restore_and_start(const Launch& live, const sealed::WorkloadSpec& spec,
                                                   const SnapshotInfo& snapshot,
                                                   const std::vector<EndpointRule>& endpoints,
                                                   const std::stop_token& stop) {
  HF_TRY(const auto copy, DisposableFolder::create(live.pod.volumes_folder));
  Launch launch = live;
  // The bundles mount the shared images, so they must be outside the folder that is deleted.
  launch.pod.runtime_folder += "-test";
  launch.pod.volumes_folder = copy->volumes();
  launch.pod.secrets_folder = copy->path() + "/secrets";
  launch.events.on_output = [&live](const std::string& container, std::string_view line) {
    live.events.on_output(container, fmt::format("[test] {}", line));
  };
  launch.events.on_exit = [&launch](const sealed::ContainerSpec& container, int exit_code) {
    launch.events.on_output(container.name, fmt::format("[exited with code {}]", exit_code));
    return container.restarts_after(exit_code);
  };
  if (launch.events.on_undecided) {
    launch.events.on_undecided = [&launch](const std::string& container) {
      launch.events.on_output(container, "[the outcome of this task was unknown when the snapshot was taken]");
      return "";
    };
  }
  const auto data = open_local_data(launch);
  const SnapshotSetup setup{live.snapshots->store, *data, live.pod.name, live.snapshots->machine,
                            [&live](const std::string& text) { live.snapshots->notify("test: " + text); }};
  HF_TRY(const VolumeState state,
         begin_restore(setup, spec, snapshot,
                       {snapshot.snapshot, false, launch.pod.secrets_folder, copy->path() + "/images"}));
  // This machine has the images, but a restore elsewhere needs those of the snapshot.
  for (const std::string& part : snapshot.parts) {
    if (part.starts_with("image/"))
      HF_CHECK(setup.store.read(snapshot.snapshot, part, [&stop](ByteView) { return sleep_unless_stopped(stop, {}); }));
  }
  HF_TRY(const SandboxNetwork network, SandboxNetwork::create());
  // This gateway gets no policy and has no vault, so it only answers lookups.
  launch.spec = spec;
  launch.gateway.vault.reset();
  launch.gateway.dev = {};
  launch.gateway.resolves_all_names = true;
  Sandbox sandbox(launch, network, nullptr);
  HF_CHECK(sandbox.prepare(launch.events));
  sandbox.serve_in_background();
  Runtime* const runtime = &sandbox.runtime();
  const auto run_only = [&](const std::set<std::string>& containers) {
    return runtime->limit({true, containers, true, state.finished_jobs}, stop);
  };
  HF_CHECK(run_only({}));
  runtime->start_staged();
  VolumeCopier copier(setup, *runtime, launch.events, stop);
  HF_TRY(std::optional<Inventory> inventory, Inventory::read(setup.store, snapshot));
  RestoreComparison comparison(setup, copier, snapshot.snapshot, std::move(inventory), stop);
  HF_CHECK(copier.load(
      spec, snapshot.snapshot, [](const std::string&) { return Result<void>(); }, run_only,
      [&comparison](const sealed::VolumeSpec& volume) { return comparison.compare(volume); }));
  std::set<std::string> containers;
  for (const sealed::ContainerSpec& each : spec.containers) containers.insert(each.name);
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (is_mirror(each)) containers.erase(each.container);
  }
  HF_CHECK(run_only(containers));
  HF_CHECK(await_started(*runtime, time_to_start(spec) + std::chrono::minutes(1), network, endpoints, stop));
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (containers.contains(each.container)) HF_CHECK(copier.await_ready(each, steady_now() + kTestStartsWithin));
  }
  std::vector<std::string> out = comparison.unknowns();
  if (!live.snapshots->schema_check) return out;
  HF_TRY(const bool fits, fits_schema(live.snapshots->schema_check(spec), spec, copier));
  if (!fits)
    out.emplace_back(
        "the mirror's mapping does not fit the restored schema; see the lines with [test] in the workload's output "
        "file");
  return out;
}

Result<void> run_test(const Launch& launch, const sealed::WorkloadSpec& spec,
                      const std::vector<EndpointRule>& endpoints, const std::stop_token& stop, SnapshotTest& out) {
  HF_TRY(std::vector<SnapshotInfo> good, launch.snapshots->store.list());
  std::erase_if(good, [](const SnapshotInfo& each) { return each.marked; });
  if (good.empty())
    return fail(Code::not_found, "workload.snapshot.unknown", "", "there is no good snapshot to test; take one first");
  const auto own = std::ranges::find(good, launch.snapshots->machine, &SnapshotInfo::machine);
  const SnapshotInfo& snapshot = own == good.end() ? good.front() : *own;
  out.snapshot = snapshot.snapshot;
  HF_CHECK(require_room(launch.pod.volumes_folder, snapshot.size_bytes));
  // A loaded dump can be much larger than its snapshot, and must not fill the disk of the app that serves.
  std::stop_source ended;
  const std::stop_callback on_stop(stop, [&ended] { ended.request_stop(); });
  Result<void> room;
  // A restore has no time limit, but no snapshot is taken during a test.
  std::chrono::seconds longest = kTestLastsMin;
  for (const sealed::VolumeSpec& each : spec.volumes) longest += kTestTimeouts * std::chrono::seconds(each.timeout_s);
  std::jthread guard([&, until = steady_now() + std::min(longest, kTestLastsMax)](const std::stop_token& done) {
    while (room && sleep_unless_stopped(done, kTestCheckEvery)) {
      room = require_room(launch.pod.volumes_folder, 0);
      if (steady_now() > until)
        room = fail(Code::unavailable, "workload.command.timeout", "", "the test has taken too long, and was ended");
    }
    if (!room) ended.request_stop();
  });
  const auto started = restore_and_start(launch, spec, snapshot, endpoints, ended.get_token());
  guard = {};
  HF_CHECK(room);
  // A suspension, a lost connection or an interruption says nothing about the snapshot.
  const bool is_undecided = !started && (stop.stop_requested() || started.error().code == Code::refused ||
                                         started.error().slug.starts_with("http."));
  if (!is_undecided) out.result = started ? "passed" : "failed";
  HF_CHECK(started);
  out.is_proven = started->empty();
  for (const std::string& each : *started) launch.snapshots->notify("test: the snapshot is not proven: " + each);
  return {};
}

}  // namespace

SnapshotTest test_snapshot(const Launch& launch, const sealed::WorkloadSpec& spec,
                           const std::vector<EndpointRule>& endpoints, const std::stop_token& stop) {
  SnapshotTest out{0, "skipped", {"vault"}};
  const auto is_port = [](const EndpointRule& each) { return each.host.empty(); };
  if (!std::ranges::all_of(endpoints, is_port)) out.untested.emplace_back("destinations");
  if (std::ranges::any_of(spec.volumes, is_mirror)) out.untested.emplace_back("mirror");
  if (std::ranges::any_of(endpoints, is_port)) out.untested.emplace_back("ports");
  const Result<void> ran = run_test(launch, spec, endpoints, stop, out);
  launch.snapshots->notify(fmt::format("test: {}{}", out.result,
                                       out.is_proven ? ", and the snapshot is proven"
                                       : ran         ? ""
                                                     : ": " + ran.error().text()));
  return out;
}

}  // namespace holdfast::workload
