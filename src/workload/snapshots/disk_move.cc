#include "workload/snapshots/disk_move.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>
#include <thread>

namespace holdfast::workload {
namespace {

/// The server counts a gateway as running for five seconds after its last call.
constexpr std::chrono::milliseconds kFormerSilentWithin{7000}, kFormerCheckEvery{200};

bool is_within(const std::string& path, const std::string& folder) { return (path + "/").starts_with(folder + "/"); }

std::string mount_point_of(std::filesystem::path path) {
  for (; path.has_relative_path(); path = path.parent_path()) {
    struct statx facts {};
    if (statx(AT_FDCWD, path.c_str(), 0, 0, &facts) == 0 && (facts.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) break;
  }
  return path;
}

std::set<std::string> former_machines(const VolumeState& state, const std::string& machine) {
  std::set<std::string> out = state.former;
  if (!state.machine.empty()) out.insert(state.machine);
  out.erase(machine);
  return out;
}

/// A gateway that keeps calling has the disk too, or the original of which this is a copy.
Result<void> await_silence(SnapshotStore& store, const std::set<std::string>& machines) {
  const auto until = std::chrono::steady_clock::now() + kFormerSilentWithin;
  for (; !machines.empty(); std::this_thread::sleep_for(kFormerCheckEvery)) {
    HF_TRY(const protocol::SnapshotList known, store.overview());
    const auto running = std::ranges::find_first_of(known.running, machines);
    if (running == known.running.end()) break;
    if (std::chrono::steady_clock::now() < until) continue;
    return fail(Code::conflict, "workload.running", *running,
                fmt::format("the volumes here come from this machine, which still runs the workload, so their disk is "
                            "attached twice or is a copy. If that machine has lost the disk, end its instance with "
                            "'holdfast workload stop --machine {}'. For a second copy of the data, pass --restore none",
                            *running));
  }
  return {};
}

}  // namespace

Result<void> check_mount(const std::map<std::string, std::string>& mounts, const std::string& machine,
                         const std::string& folder, const std::string& mount) {
  for (const auto& [name, expected] : mounts) {
    if (name != machine && mounts.contains(machine)) continue;
    if (!is_within(folder, expected) || is_within(mount, expected)) continue;
    return fail(Code::unavailable, "workload.volumes.unmounted", expected,
                fmt::format("machine '{}' had the volumes on a disk at this path, and none is mounted there. Mount it. "
                            "If it is lost, mount an empty one, or pass --restore NUMBER to restore without one. "
                            "--restore none starts with what is here",
                            name));
  }
  return {};
}

Result<void> require_mounted(SnapshotStore& store, const std::string& machine, const std::string& volumes_folder) {
  HF_TRY(const protocol::SnapshotList known, store.overview());
  return check_mount(known.mounts, machine, volumes_folder, mount_point_of(volumes_folder));
}

Result<VolumeState> follow_move(const SnapshotSetup& setup, const RestoreRequest& request,
                                const std::function<Result<VolumeState>()>& prepare) {
  HF_TRY(VolumeState stored, setup.data.read_state());
  // The volumes may be an old or a second copy, which must not fence the machine that has the current ones.
  if (request.is_declined) {
    stored.machine = setup.machine;
    stored.former.clear();
  }
  HF_CHECK(await_silence(setup.store, former_machines(stored, setup.machine)));
  HF_TRY(VolumeState out, prepare());
  out.machine = stored.machine;
  out.former = stored.former;
  return out;
}

Result<void> claim_volumes(SnapshotSetup& setup, const std::string& volumes_folder) {
  VolumeState& state = setup.state;
  state.former = former_machines(state, setup.machine);
  state.machine = setup.machine;
  if (!state.former.empty()) state.moved = setup.store.instance();
  // The disk learns of the move first. After a crash, it would otherwise look like a copy that has stayed behind.
  HF_CHECK(setup.data.write_state(state));
  HF_CHECK(setup.store.claim({mount_point_of(volumes_folder), {state.former.begin(), state.former.end()}}));
  if (state.former.empty()) return {};
  setup.notify(fmt::format("continuing with the volumes of machine '{}'", fmt::join(state.former, "', '")));
  state.former.clear();
  return setup.data.write_state(state);
}

}  // namespace holdfast::workload
