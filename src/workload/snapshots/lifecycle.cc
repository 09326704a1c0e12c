#include "workload/snapshots/lifecycle.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>

#include "base/disk_space.h"
#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/confine.h"
#include "workload/manifests/job_history.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

using Snapshots = std::vector<SnapshotInfo>;
using VolumeNames = std::set<std::string>;

std::string describe(const SnapshotInfo& snapshot) {
  return fmt::format("snapshot {} of machine '{}' ({})", snapshot.snapshot, snapshot.machine, snapshot.at);
}

Result<VolumeNames> existing_among(WorkloadData& data, VolumeNames names) {
  HF_TRY(const VolumeNames existing, data.volumes());
  std::erase_if(names, [&](const std::string& name) { return !existing.contains(name); });
  return names;
}

Result<void> remove_existing(WorkloadData& data, const VolumeNames& names, WorkloadData::Removal removal) {
  HF_TRY(const VolumeNames existing, existing_among(data, names));
  return existing.empty() ? Result<void>() : data.remove(existing, removal);
}

bool has_volumes(const Snapshots& all) {
  return std::ranges::any_of(all, [](const SnapshotInfo& each) { return !volumes_in(each).empty(); });
}

/// True if the vault has writes that the mirror's volume lacks (mirror/sync/generation.h).
Result<bool> is_behind_vault(const SnapshotSetup& setup) {
  const Descriptor file = setup.data.open_file("mirror", "generation", O_RDONLY);
  if (!file) return false;
  const std::string text = read_file(fmt::format("/proc/self/fd/{}", file.get()), 32).value_or("");
  HF_TRY(const protocol::SnapshotList known, setup.store.overview());
  return std::strtoull(text.c_str(), nullptr, 10) < known.generation;
}

/// The mirror decides for itself, but only once it runs, and the app would serve erased people until then. Its status
/// can lag behind its state after a crash, which costs only that wait.
Result<VolumeState> check_for_rollback(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                       VolumeState state) {
  if (state.phase != VolumeState::Phase::serving || !spec.has_mirror()) return state;
  const Descriptor file = setup.data.open_file("mirror", "status.json", O_RDONLY);
  if (!file) return state;
  boost::system::error_code torn;
  const auto status = boost::json::parse(read_file(fmt::format("/proc/self/fd/{}", file.get())).value_or(""), torn);
  HF_TRY(const std::uint64_t acknowledged, setup.store.last_acknowledged());
  // The status of 0.7.0 has no number.
  const bool has_number = torn || !json_member(status, "last_notice").is_null();
  const bool lacks_notice = has_number && json_number(status, "last_notice") < acknowledged;
  HF_TRY(const bool lacks_writes, is_behind_vault(setup));
  if (!lacks_notice && !lacks_writes) return state;
  setup.notify(
      "the volumes may be older than an erasure or a write, so the ports stay closed until the mirror has checked "
      "them");
  state.phase = VolumeState::Phase::checking;
  state.is_rolled_back = true;
  HF_CHECK(setup.data.write_state(state));
  return state;
}

/// Volumes that are incomplete, or of unknown origin, would be served and then saved as the newest snapshot.
Result<void> check_kept_volumes(const SnapshotSetup& setup, const VolumeState& state, const Snapshots& all,
                                const VolumeNames& missing, std::uint64_t wanted, std::uint64_t replaced_at) {
  const auto refuse = [](const std::string& reason) {
    return fail(Code::conflict, "workload.restore.exists", "",
                reason +
                    ", and a restore never overwrites a volume. Move all volumes away to restore, or pass "
                    "--restore none to start with those that exist");
  };
  if (wanted != 0 && wanted != state.restored) return refuse("this workload already has volumes here");
  const std::string& machine = state.machine.empty() ? setup.machine : state.machine;
  // A gateway of 0.5.0 confirmed nothing.
  const auto last = std::ranges::find(all, machine, &SnapshotInfo::machine);
  const std::uint64_t confirmed =
      state.confirmed != 0 ? state.confirmed : std::max(state.restored + 1, last == all.end() ? 0 : last->snapshot);
  const bool has_been_current = state.is_restoring()
                                    ? state.confirmed != 0 && state.loaded.empty()
                                    : state.phase != VolumeState::Phase::unknown || !state.machine.empty();
  if (has_been_current && replaced_at > std::max(confirmed, state.moved))
    return refuse("another machine has continued from the volumes here");
  if (!has_volumes(all)) return {};
  if (state.phase == VolumeState::Phase::unknown)
    return refuse("the volumes here do not stem from " + describe(all.front()));
  // The service may have returned to its former trustee.
  const auto is_later = [&](const SnapshotInfo& each) { return each.snapshot > state.last && !each.final; };
  if (awaits_deletion(state) && std::ranges::any_of(all, is_later))
    return refuse("the volumes here were handed over before " + describe(all.front()));
  // Before a move, the machine may have saved other volumes.
  const auto own = std::ranges::find_if(all, [&](const SnapshotInfo& each) {
    return (each.snapshot < state.moved ? each.snapshot == state.confirmed : each.machine == machine) ||
           each.snapshot == state.restored;
  });
  // These volumes may have people whom the other machine has erased since.
  if (own != all.end() && own->restored && own->snapshot != state.restored)
    return refuse("another machine has continued from " + describe(*own));
  if (own != all.begin()) setup.notify("keeping the volumes here; the newest is " + describe(all.front()));
  const SnapshotInfo& compared = own == all.end() ? all.front() : *own;
  for (const std::string& name : volumes_in(compared)) {
    if (missing.contains(name))
      return refuse(fmt::format("volume '{}' of {} is missing here", name, describe(compared)));
  }
  return {};
}

/// An earlier release may have made the snapshot.
Result<void> check_forms(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const SnapshotInfo& snapshot,
                         const boost::json::value& contents) {
  const VolumeNames saved = volumes_in(snapshot);
  if (const std::string name = unrestorable_volume(contents, spec); !name.empty()) {
    return fail(Code::conflict, "workload.restore.release", name,
                fmt::format("{} needs '{}' for this volume. Release the 'volumes' of version {} again, or of the one "
                            "before it if that still served, or choose another snapshot with --restore. A release that "
                            "waits for its rehearsal needs 'holdfast workload release NAME --unrehearsed'",
                            describe(snapshot), json_text(json_member(contents, "volumes"), name), snapshot.version));
  }
  for (const std::string& name : saved) {
    if (std::ranges::count(spec.volumes, name, &sealed::VolumeSpec::name) == 0)
      setup.notify("not in the release, so not restored: " + name);
  }
  std::vector<std::string> absent = spec.unsaved_volumes();
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.method != sealed::VolumeSpec::Method::none && !saved.contains(each.name)) absent.push_back(each.name);
  }
  if (!absent.empty()) setup.notify(fmt::format("not in the snapshot, so not restored: {}", fmt::join(absent, ", ")));
  return {};
}

Result<void> fetch_secrets(const SnapshotSetup& setup, std::uint64_t snapshot, const std::string& folder) {
  namespace fs = std::filesystem;
  HF_TRY(const boost::json::value secrets, read_json_part(setup.store, snapshot, kSecretsPart));
  for (const auto& each : secrets.get_object()) {
    const std::string name = each.key(), closed = fmt::format("/{}/", name);
    const auto content = from_base64(json_string(each.value()));
    if (!content || !is_plain_line(name) || closed.starts_with("//") || closed.find("/../") != std::string::npos) {
      return fail(Code::corrupt, "workload.restore.damaged", kSecretsPart,
                  "a secret of the snapshot is malformed; choose another snapshot with --restore");
    }
    const fs::path path = fs::path(folder) / name;
    std::error_code unknown;
    if (!fs::exists(path.parent_path(), unknown)) HF_CHECK(make_folder(path.parent_path()));
    if (!fs::exists(fs::symlink_status(path, unknown))) {
      HF_CHECK(write_file(path, *content, 0600));
    } else if (read_file(path).value_or("") != *content) {
      setup.notify(fmt::format("keeping secret '{}', which differs from the one in the snapshot", name));
    }
  }
  return {};
}

Result<void> fetch_image(const SnapshotSetup& setup, std::uint64_t snapshot, const Hash& image,
                         const std::string& folder) {
  HF_CHECK(make_folder(folder));
  const std::string path = fmt::format("{}/{}.tar", folder, to_hex(image.view()));
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file) return system_failure("create " + path);
  return setup.store.read(snapshot, image_part(image), [&](ByteView bytes) { return write_all(file.get(), bytes); });
}

/// The trustee creates these before a restore, which checks that they are empty.
Result<void> leave_out_provided(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const VolumeNames& wanted,
                                VolumeNames& existing) {
  HF_TRY(const VolumeNames provided, setup.data.provided_volumes(spec));
  for (const std::string& name : provided) {
    if (existing.erase(name) > 0 || !wanted.contains(name)) continue;
    return fail(Code::not_found, "workload.restore.claim", name,
                "the release only mounts this claim; create it empty, and run this again");
  }
  return {};
}

}  // namespace

Result<SnapshotInfo> choose_snapshot(const Snapshots& all, std::uint64_t wanted, const ReplacedAt& replaced_at) {
  std::set<std::string> machines;
  std::string newest;
  bool is_ambiguous = false;
  for (const SnapshotInfo& each : all) {
    if (each.snapshot == wanted) return each;
    if (each.marked || !machines.insert(each.machine).second) continue;
    newest += fmt::format("--restore {} for {}, or ", each.snapshot, describe(each));
    if (machines.size() == 1 || each.restored) continue;
    // The restore of an earlier snapshot replaces a machine too.
    HF_TRY(const std::uint64_t replaced, replaced_at(each.machine));
    is_ambiguous = is_ambiguous || each.machine_running || replaced < each.snapshot;
  }
  if (wanted != 0 || all.empty()) {
    return fail(Code::not_found, "workload.restore.unknown", "",
                fmt::format("there is no snapshot {}. Pass {}--restore none to start empty", wanted, newest));
  }
  const auto good = std::ranges::find(all, false, &SnapshotInfo::marked);
  if (good == all.end()) {
    return fail(
        Code::conflict, "workload.restore.marked", "",
        fmt::format("every snapshot is marked, so files may be missing or torn. Pass --restore {} for the newest",
                    all.front().snapshot));
  }
  if (!is_ambiguous || !has_volumes(all)) return *good;
  return fail(Code::conflict, "workload.restore.ambiguous", "",
              fmt::format("several machines have snapshots. Pass {}--restore none to start empty", newest));
}

Result<void> discard_unfinished(const SnapshotSetup& setup, const VolumeState& state) {
  setup.notify(fmt::format("discarding what an interrupted {} wrote", state.loaded.empty() ? "restore" : "load"));
  return remove_existing(setup.data, state.volumes, WorkloadData::Removal::for_reuse);
}

Result<VolumeState> begin_restore(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                  const SnapshotInfo& snapshot, const RestoreRequest& request) {
  HF_TRY(const boost::json::value contents, read_json_part(setup.store, snapshot.snapshot, kContentsPart));
  HF_CHECK(check_forms(setup, spec, snapshot, contents));
  JobHistory history;
  for (const auto& each : json_items(contents, "finished_jobs")) history.marks.insert(json_string(each));
  if (request.snapshot == 0 && history.has_failed(label_value(spec.hash(setup.workload)))) {
    return fail(
        Code::conflict, "workload.restore.release", "",
        fmt::format("a hook of the release in force failed before {}, and would run again on what it has changed. "
                    "Release corrected or earlier files, or pass --restore {} to repeat the hook",
                    describe(snapshot), snapshot.snapshot));
  }
  // Somebody who goes back would otherwise run the faulty migration again.
  if (request.snapshot != 0 && snapshot.version < request.held_after) {
    return fail(Code::conflict, "workload.restore.release", "",
                fmt::format("the release in force is held, so version {0} would start on this data of version {1}. To "
                            "go back, first run 'holdfast workload release {2} --unrehearsed'. To keep version {0}, "
                            "withdraw the held release",
                            request.held_after, snapshot.version, setup.workload));
  }
  if (snapshot.marked) setup.notify("warning: this snapshot is marked, so files may be missing or torn");
  setup.notify("restoring " + describe(snapshot));
  HF_CHECK(fetch_secrets(setup, snapshot.snapshot, request.secrets_folder));
  const std::vector<Hash> images = spec.images();
  for (const Hash& image : std::set(images.begin(), images.end())) {
    if (std::ranges::count(snapshot.parts, image_part(image)) == 0 || setup.data.has_image(image)) continue;
    // The trustee may have the image's file. Otherwise the import asks for it.
    const Result<void> fetched = fetch_image(setup, snapshot.snapshot, image, request.archives_folder);
    if (!fetched && is_out_of_space(fetched.error())) HF_CHECK(fetched);
    if (!fetched) setup.notify("an image of the snapshot cannot be read: " + fetched.error().text());
  }
  VolumeState out{VolumeState::Phase::loading, snapshot.snapshot};
  const bool has_data = !volumes_in(snapshot).empty();
  // The data may be outside, where it has survived, and an install hook would empty it.
  if (!has_data && spec.cluster)
    setup.notify("finished Jobs and install hooks do not run again; for a new installation, pass --restore none");
  if (has_data && !snapshot.final && !request.is_scratch &&
      std::ranges::all_of(spec.volumes, [](const auto& each) { return each.ready.empty(); }))
    setup.notify("no volume has a 'ready' command, so the app may serve people who were erased after this snapshot");
  if (spec.cluster && !history.has_begun()) history.assume_installed();
  out.finished_jobs = std::move(history.marks);
  return out;
}

Result<VolumeState> prepare_volumes(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                    const RestoreRequest& request) {
  using Phase = VolumeState::Phase;
  HF_TRY(VolumeState state, setup.data.read_state());
  Result<Snapshots> listed = request.is_declined ? Snapshots() : setup.store.list();
  // It matters only to a machine without volumes that all snapshots have expired.
  if (!listed && listed.error().slug != "workload.snapshot.expired") HF_CHECK(listed);
  const Snapshots all = listed.value_or(Snapshots());
  const ReplacedAt ask_store = [&setup](const std::string& machine) { return setup.store.replaced_at(machine); };
  HF_TRY(protocol::SnapshotList known, setup.store.overview());
  const std::uint64_t replaced_at = known.replaced[setup.machine];
  // The volumes may have come from another machine, whose fate they share.
  std::uint64_t volumes_replaced_at = state.machine.empty() ? replaced_at : known.replaced[state.machine];
  for (const std::string& each : state.former)
    volumes_replaced_at = std::max(volumes_replaced_at, known.replaced[each]);
  if (request.is_declined) state.confirmed = std::max({state.confirmed, replaced_at, volumes_replaced_at});
  if (state.is_restoring() && request.is_declined) {
    setup.notify("abandoning the restore. Its volumes stay as they are, and may be incomplete or have erased people");
    if (state.phase == Phase::loading) state.loaded.clear();
    state.phase = Phase::starting;
    state.is_rolled_back = false;
    HF_CHECK(setup.data.write_state(state));
    return state;
  }
  if (state.phase == Phase::loading) {
    if (!state.loaded.empty() && request.snapshot == 0) {
      return fail(Code::conflict, "workload.load.unfinished", "",
                  "a load into these volumes has not finished. Repeat it with --load, or pass --restore none to start "
                  "with what it has written");
    }
    HF_TRY(const SnapshotInfo snapshot,
           choose_snapshot(all, request.snapshot != 0 ? request.snapshot : state.restored, ask_store));
    HF_CHECK(discard_unfinished(setup, state));
    return begin_restore(setup, spec, snapshot, request);
  }
  VolumeNames wanted;
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.method != sealed::VolumeSpec::Method::none) wanted.insert(each.name);
  }
  HF_TRY(VolumeNames existing, wanted.empty() ? setup.data.volumes() : existing_among(setup.data, wanted));
  if (state.phase == Phase::unknown && (has_volumes(all) || !listed))
    HF_CHECK(leave_out_provided(setup, spec, wanted, existing));
  const bool has_nothing_to_lose = wanted.empty() && state.phase != Phase::unknown && !has_volumes(all);
  if (!existing.empty() || has_nothing_to_lose) {
    // A workload without snapshots does not say which volumes matter.
    const bool has_data = !wanted.empty() || (all.empty() && state.phase == Phase::unknown);
    for (const std::string& name : existing) wanted.erase(name);
    HF_CHECK(check_kept_volumes(setup, state, all, wanted, request.snapshot, has_data ? volumes_replaced_at : 0));
    if (state.phase == Phase::unknown && request.is_declined) state.phase = Phase::starting;
    return request.is_declined ? state : check_for_rollback(setup, spec, state);
  }
  HF_CHECK(listed);
  if (all.empty() && request.snapshot == 0)
    return VolumeState{.phase = request.is_declined || state.phase != Phase::unknown ? Phase::starting : Phase::unknown,
                       .confirmed = replaced_at};
  HF_TRY(const SnapshotInfo snapshot, choose_snapshot(all, request.snapshot, ask_store));
  if (request.snapshot == 0 && snapshot.machine_running && snapshot.machine != setup.machine && has_volumes(all)) {
    return fail(
        Code::conflict, "workload.restore.ambiguous", snapshot.machine,
        fmt::format("this machine still runs the workload. Stop it first, or pass --restore {} for a second copy "
                    "of its data, or --restore none to start empty",
                    snapshot.snapshot));
  }
  if (request.snapshot == 0 && all.front().marked) setup.notify("skipping the marked " + describe(all.front()));
  return begin_restore(setup, spec, snapshot, request);
}

bool awaits_deletion(const VolumeState& state) { return state.phase == VolumeState::Phase::frozen && state.last != 0; }

Result<bool> delete_volumes_if_asked(const SnapshotSetup& setup, const VolumeState& state) {
  // The former trustee's server may be restarting, or gone for good.
  if (!awaits_deletion(state) || !setup.store.is_deletion_asked(state.last).value_or(false)) return false;
  HF_CHECK(remove_existing(setup.data, state.volumes, WorkloadData::Removal::for_good));
  HF_TRY(const VolumeNames left, setup.data.volumes());
  for (const std::string& name : state.volumes) {
    if (left.contains(name))
      return fail(Code::unavailable, "workload.volumes.remain", name, "this volume still exists; delete it yourself");
  }
  HF_CHECK(setup.store.report_deleted(state.last));
  HF_CHECK(setup.data.write_state({VolumeState::Phase::frozen}));
  setup.notify(fmt::format("deleted the volumes that the successor has restored: {}", fmt::join(state.volumes, ", ")));
  if (!left.empty()) setup.notify(fmt::format("these volumes did not move, and remain: {}", fmt::join(left, ", ")));
  return true;
}

}  // namespace holdfast::workload
