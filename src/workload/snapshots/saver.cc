#include "workload/snapshots/saver.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <list>

#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr std::int64_t kMirrorStatusNs = 60'000'000'000;
constexpr int kDumpsMax = 4;
constexpr std::chrono::seconds kDumpPauseMax{10};
constexpr std::chrono::minutes kDumpAgainWithin{2};
constexpr int kRoundsMax = 8, kFirstPausedRound = 3, kPausedRoundsMax = 2;
/// A volume that never rests counts as settled after so many rounds in a row without a doubt.
constexpr int kCalmRounds = 3;
constexpr std::chrono::milliseconds kQuickListing{500}, kRoundPauseMax{2000}, kAtomicPauseMax{30'000};
/// Btrfs shows a nested subvolume as an empty folder with this inode in a snapshot (btrfs-subvolume(8)).
constexpr std::uint64_t kEmptySubvolumeInode = 2;

bool is_files(const sealed::VolumeSpec& volume) { return volume.method == sealed::VolumeSpec::Method::files; }

/// A mirror's state must know everybody whom the database has, so it is saved after the database's files.
bool follows_copy(const sealed::VolumeSpec& volume) { return !volume.restore_to.empty() && !volume.ready.empty(); }

/// A mirror forgets a person's files when their erasure ends. It ends none between `begin` and this object's end, so
/// its saved state knows every file of the atomic copy.
class ErasureHold {
 public:
  ErasureHold(WorkloadData& data, const sealed::VolumeSpec& volume) : data_(data), volume_(volume) {}
  ErasureHold(const ErasureHold&) = delete;
  ErasureHold& operator=(const ErasureHold&) = delete;
  ~ErasureHold() { static_cast<void>(run("rm -f").has_value()); }
  Result<void> begin() const { return run("touch"); }

 private:
  Result<void> run(const char* action) const {
    constexpr const char* kScript = R"sh(state=$(dirname "./$0")
[ ! -e "$state/status.json" ] || $1 "$state/snapshot.request")sh";
    HF_TRY(const CommandEnd end, data_.run_tool(volume_.name, {"sh", "-c", kScript, volume_.restore_to, action}, {}));
    if (end.exit_code == 0) return {};
    return fail(Code::unavailable, "workload.command.failed", volume_.name,
                "the snapshot cannot be announced to the mirror; check the disk of this volume");
  }

  WorkloadData& data_;
  const sealed::VolumeSpec& volume_;
};

Result<void> refuse_database(const FileArchive::Source& source, const FoundDatabase& found) {
  if (found.kind.empty()) return {};
  // Other programs use this ending too. Their files count as any others, which must settle.
  constexpr const char* kIsSqliteScript = R"sh([ "$(timeout 10 head -c 15 "$0")" = 'SQLite format 3' ])sh";
  if (found.file.ends_with(".db")) {
    HF_TRY(const CommandEnd end,
           source.data.run_tool(source.place, {"sh", "-c", kIsSqliteScript, found.file}, {{}, {}, source.stop}));
    if (end.exit_code != 0) return {};
  }
  source.record("a database's file: " + found.file);
  return fail(
      Code::refused, "workload.snapshot.database", source.volume,
      fmt::format("this volume has a {} database that is in use, and a copy of its files would be torn. Save it as "
                  "'postgresql' or with a 'save' command, or under runc keep the volumes on Btrfs",
                  found.kind));
}

}  // namespace

Result<std::string> SnapshotSaver::describe_contents(const std::vector<sealed::VolumeSpec>& volumes) const {
  HF_TRY(const std::set<std::string> jobs, setup_.data.finished_jobs());
  const auto& replaced = request_.state.replaced;
  boost::json::object forms;
  boost::json::array added;
  for (const sealed::VolumeSpec& each : volumes) {
    forms[each.name] = form_of(each);
    if (replaced && std::ranges::count(replaced->volumes, each.name, &sealed::VolumeSpec::name) == 0)
      added.emplace_back(each.name);
  }
  return boost::json::serialize(boost::json::object{
      {"volumes", std::move(forms)}, {"finished_jobs", boost::json::value_from(jobs)}, {"added", std::move(added)}});
}

Result<void> SnapshotSaver::write_images_and_secrets() {
  const sealed::WorkloadSpec applied = request_.state.applied.value_or(request_.in_force);
  HF_TRY(auto secrets, setup_.data.secrets(applied));
  std::set<Hash> images;
  std::ranges::copy(applied.images(), std::inserter(images, images.end()));
  // These releases may have failed for lack of an image or a secret.
  for (const sealed::WorkloadSpec& other : {request_.in_force, request_.state.replaced.value_or(applied)}) {
    if (other == applied) continue;
    secrets.merge(setup_.data.secrets(other).value_or(decltype(secrets)()));
    for (const Hash& image : other.images()) {
      if (!images.contains(image) && setup_.data.has_image(image)) images.insert(image);
    }
  }
  for (const Hash& image : images) {
    HF_TRY(const bool is_reused, writer_.reuse(image_part(image)));
    if (is_reused) continue;
    if (const ByteSource source = setup_.data.image_source(image, request_.stop)) {
      HF_CHECK(write_part(writer_, image_part(image), source));
    } else {
      setup_.notify(
          fmt::format("the snapshot lacks the image {}, because an earlier build did not keep its layers; "
                      "restart with its file as --image",
                      sealed::image_digest_text(image)));
    }
  }
  return write_part(writer_, kSecretsPart, boost::json::serialize(boost::json::value_from(secrets)));
}

Result<bool> SnapshotSaver::write() {
  const std::vector<sealed::VolumeSpec> volumes = request_.state.saved_volumes();
  std::erase_if(known_, [&](const auto& each) {
    return std::ranges::count(volumes, each.first, &sealed::VolumeSpec::name) == 0;
  });
  HF_TRY(const std::string contents, describe_contents(volumes));
  if (const std::string name = unrestorable_volume(boost::json::parse(contents), request_.in_force);
      request_.stop_containers && !name.empty()) {
    return fail(Code::conflict, "workload.restore.release", name,
                "the release in force could not restore this volume, which an earlier one still uses; correct the "
                "release before the handover");
  }
  HF_CHECK(write_part(writer_, kContentsPart, contents));
  HF_CHECK(write_images_and_secrets());
  HF_TRY(const bool has_settled, write_matching_volumes(volumes));
  if (request_.stop_containers) HF_CHECK(request_.stop_containers());
  // The volumes may have the results of a Job that the contents do not list, and a restore would repeat it.
  if (!request_.stop_containers && describe_contents(volumes) != contents) return rollout_advanced();
  return has_settled;
}

FileArchive::Source SnapshotSaver::source_of(const sealed::VolumeSpec& volume, const std::string& copy) {
  return {setup_.data, volume.name, copy.empty() ? volume.name : copy + "/" + volume.name, request_.stop,
          [this, &volume](const std::string& text) { copier_.record(volume, "tar", text); }};
}

/// If the app renames a folder after its dump began, the saved rows have the old name. Both are then saved again.
Result<bool> SnapshotSaver::write_matching_volumes(const std::vector<sealed::VolumeSpec>& volumes) {
  const auto is_dump = [](const sealed::VolumeSpec& each) { return !is_files(each) && !follows_copy(each); };
  if (request_.stop_containers || std::ranges::none_of(volumes, is_dump)) return write_volumes(volumes);
  bool has_settled = false, is_quick = false;
  const auto attempt = [&]() -> Result<void> {
    for (const sealed::VolumeSpec& each : volumes) {
      if (!is_files(each)) continue;
      const FileArchive::Source source = source_of(each, "");
      KnownGroups none;
      HF_TRY(const Listing listing, FileArchive(source, writer_, none).list());
      places_.insert_or_assign(each.name, FolderPlaces(listing));
    }
    HF_TRY(has_settled, write_volumes(volumes));
    return {};
  };
  const Moment until = steady_now() + kDumpAgainWithin;
  for (int dumps = 1;; ++dumps) {
    const Moment began = steady_now();
    // Users notice this pause, so a plain repetition comes first.
    if (dumps > 2 && is_quick) {
      setup_.notify("folders keep moving; pausing the app during its dump");
      HF_CHECK(runtime_.while_paused(kDumpPauseMax, attempt, request_.state.containers_for_saving()));
    } else {
      HF_CHECK(attempt());
    }
    is_quick = !request_.in_force.cluster && steady_now() - began < kDumpPauseMax;
    if (!std::exchange(has_moved_folder_, false) || !has_settled) return has_settled;
    if (dumps < kDumpsMax && steady_now() < until) continue;
    setup_.notify(
        "warning: a folder was renamed after the dump began, so saved rows may have its old name. On Btrfs, a database "
        "that is saved as 'files' avoids this");
    return true;
  }
}

Result<bool> SnapshotSaver::write_volumes(std::vector<sealed::VolumeSpec> volumes) {
  std::set<std::string> folders;
  for (const sealed::VolumeSpec& each : volumes) {
    if (is_files(each)) folders.insert(each.name);
  }
  const bool is_final = request_.stop_containers != nullptr;
  const bool is_atomic = !is_final && !folders.empty() && setup_.data.can_copy_atomically(folders);
  // Dumps come first, so that each saved row finds its file.
  const auto rank = [&](const sealed::VolumeSpec& each) {
    return is_files(each) ? 2 : is_atomic && follows_copy(each) ? 1 : 0;
  };
  if (is_final || is_atomic) std::ranges::stable_sort(volumes, {}, rank);
  std::unique_ptr<DisposableFolder> copy;
  std::list<ErasureHold> holds;
  bool has_settled = true;
  for (const sealed::VolumeSpec& volume : volumes) {
    if (is_atomic && !copy && rank(volume) > 0) {
      const auto while_paused = [this](const std::function<Result<void>()>& work) -> Result<void> {
        const Moment began = steady_now();
        HF_TRY(const bool was_paused, runtime_.while_paused(kAtomicPauseMax, work));
        setup_.notify(
            fmt::format("paused the containers for {} ms", (steady_now() - began) / std::chrono::milliseconds(1)));
        if (was_paused) return {};
        return fail(Code::unavailable, "workload.snapshot.pause", "",
                    "the containers did not stay paused for the Btrfs snapshot; check the disk's load, and that "
                    "control groups have a freezer");
      };
      for (const sealed::VolumeSpec& each : volumes) {
        if (follows_copy(each)) HF_CHECK(holds.emplace_back(setup_.data, each).begin());
      }
      HF_TRY(copy, setup_.data.copy_atomically(while_paused));
    }
    if (!is_files(volume)) {
      HF_CHECK(write_part(writer_, volume_part(volume.name),
                          [&](const ByteSink& sink) { return copier_.save_by_command(volume, sink); }));
      continue;
    }
    holds.clear();
    if (is_final) HF_CHECK(request_.stop_containers());
    HF_TRY(const bool is_good, write_files(volume, copy ? copy->volumes() : ""));
    has_settled = has_settled && is_good;
  }
  return has_settled;
}

/// After a restart of the gateway, the last snapshot says what is known. Without it, every file is read.
void SnapshotSaver::recall(const std::string& volume) {
  const auto [known, is_new] = known_.try_emplace(volume);
  if (!is_new) return;
  const std::vector<SnapshotInfo> all = setup_.store.list().value_or(std::vector<SnapshotInfo>());
  const auto last = std::ranges::find(all, setup_.machine, &SnapshotInfo::machine);
  if (last == all.end()) return;
  KnownGroups& groups = known->second;
  const auto add = [&groups](const IndexedGroup& group) {
    if (group.stamp != GroupStamp()) groups[group.stamp].digests = group.digests;
    return Result<void>();
  };
  if (!visit_groups(read_index(setup_.store, last->id, volume).value_or(""), add)) groups.clear();
}

Result<void> SnapshotSaver::refuse_databases(const FileArchive::Source& source, const Listing& listing) {
  std::optional<std::set<std::uint64_t>> open;
  const auto is_open = [&](const ListedEntry& entry) {
    if (!open) open = setup_.data.open_inodes(source.volume);
    return open->contains(entry.inode);
  };
  const bool is_copy = source.place != source.volume;
  for (const ListedEntry& each : listing.entries) {
    if (is_copy && each.is_folder() && each.inode == kEmptySubvolumeInode) {
      source.record("a subvolume: " + Bytes(each.path));
      return fail(Code::refused, "workload.snapshot.subvolume", source.volume,
                  "a Btrfs snapshot omits the subvolume that the workload's output file names; make it a plain folder");
    }
    if (!each.path.ends_with("/state.db")) continue;
    const Bytes folder(each.path.substr(0, each.path.rfind('/')));
    if (!listing.find(folder + "/status.json") || !listing.find(folder + "/metrics.prom")) continue;
    // A cluster does not show open files, but a mirror rewrites its status all the time.
    const bool is_recent = listing.find(folder + "/status.json")->modified_ns > listing.began_ns - kMirrorStatusNs;
    if (request_.stop_containers || !(is_recent || is_open(each))) continue;
    return fail(Code::refused, "workload.snapshot.database", source.volume,
                "this volume has a mirror's state, and a copy of its files would repeat no erasures. Save it with "
                "'holdfast mirror save'");
  }
  return is_copy ? Result<void>() : refuse_database(source, find_database(listing, is_open));
}

Result<bool> SnapshotSaver::write_files(const sealed::VolumeSpec& volume, const std::string& copy) {
  const FileArchive::Source source = source_of(volume, copy);
  recall(volume.name);
  FileArchive archive(source, writer_, known_[volume.name]);

  HF_TRY(Listing listing, archive.list());
  HF_CHECK(refuse_databases(source, listing));
  bool has_settled = true;
  if (copy.empty() && !request_.stop_containers) {
    HF_TRY(has_settled, settle(source, archive, listing));
  } else {
    HF_CHECK(archive.update(listing));
    if (!archive.is_exact() || archive.has_padding())
      return fail(Code::unavailable, "workload.command.failed", volume.name,
                  "this volume changed although no container runs; stop what else writes to it");
  }
  if (const auto places = places_.extract(volume.name)) {
    const std::string moved = places.mapped().find_moved(listing);
    if (!moved.empty()) source.record("a folder has moved since the dump began: " + moved);
    has_moved_folder_ = has_moved_folder_ || !moved.empty();
  }
  HF_CHECK(archive.finish());
  if (!archive.has_long_path()) return has_settled;
  const Error incomplete{
      Code::refused, "workload.snapshot.path", volume.name,
      "a path of over 4,094 bytes cannot be saved; shorten or delete the one that the workload's output file names"};
  if (request_.stop_containers) return tl::unexpected(incomplete);
  setup_.notify(incomplete.text());
  return false;
}

/// Each round reads what has changed, and lists the volume again. Two equal listings prove that the copy is of one
/// moment. Where a round is quick, a short pause of the containers brings that about.
Result<bool> SnapshotSaver::settle(const FileArchive::Source& source, FileArchive& archive, Listing& copied) {
  Settling settling(copied);
  bool is_quick = false;
  for (int round = 1, calm = 0, pauses = 0;; ++round) {
    const bool is_paused = round >= kFirstPausedRound && is_quick && pauses++ < kPausedRoundsMax;
    Listing after;
    const auto read = [&]() -> Result<void> {
      if (is_paused) {
        HF_TRY(copied, archive.list());
      }
      HF_CHECK(archive.update(copied));
      const Moment began = steady_now();
      HF_TRY(after, archive.list());
      is_quick = steady_now() - began < kQuickListing;
      return {};
    };
    if (is_paused) HF_CHECK(runtime_.while_paused(kRoundPauseMax, read));
    if (!is_paused) HF_CHECK(read());
    if (archive.is_exact() && !archive.has_padding() && copied.is_same(after)) return true;
    const std::string doubt = settling.find_doubt(copied, after);
    const FoundDatabase database =
        find_database(copied, [&](const ListedEntry& each) { return settling.has_changed(each, after); });
    calm = doubt.empty() && database.kind.empty() && !archive.has_padding() ? calm + 1 : 0;
    if (calm >= kCalmRounds) return true;
    if (round == kRoundsMax) {
      HF_CHECK(refuse_database(source, database));
      source.record("files keep changing" + (doubt.empty() ? "" : ", such as " + doubt));
      setup_.notify(
          fmt::format("the files of volume '{}' did not settle; see the workload's output file", source.volume));
      return false;
    }
    copied = std::move(after);
  }
}

}  // namespace holdfast::workload
