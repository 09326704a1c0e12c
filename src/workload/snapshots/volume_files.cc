#include "workload/snapshots/volume_files.h"

#include <fmt/format.h>

#include "workload/filter/settling.h"

namespace holdfast::workload {
namespace {

constexpr std::int64_t kMirrorStatusNs = 60'000'000'000;
constexpr int kAheadRoundsMax = 4, kRoundsMax = 8;
/// A volume that never rests counts as settled after so many rounds in a row without a doubt.
constexpr int kCalmRounds = 3;
/// After a round that reads less, the pause follows at once.
constexpr std::uint64_t kSmallRoundBytes = 8U << 20;
constexpr std::uint64_t kPauseBudgetBytes = 32U << 20, kPatientPauseBudgetBytes = 256U << 20;
/// A database that changes can be read only within the pause.
constexpr std::uint64_t kDatabasePauseBudgetBytes = 1U << 30;
constexpr std::chrono::milliseconds kQuickListing{100}, kPausedListingMax{5000};
/// An app renames a file and changes its row in two steps, and the pause should not come between them.
constexpr std::chrono::seconds kRowFollowsMoveWithin{3};
/// Btrfs shows a nested subvolume as an empty folder with this inode in a snapshot (btrfs-subvolume(8)).
constexpr std::uint64_t kEmptySubvolumeInode = 2;

Result<void> refuse_database(const VolumeSource& source, const FoundDatabase& found) {
  if (found.kind.empty()) return {};
  // Other programs use this ending too. Their files count as any others, which must settle.
  constexpr const char* kIsSqliteScript = R"sh([ "$(timeout 10 head -c 15 "$0")" = 'SQLite format 3' ])sh";
  if (found.file.ends_with(".db")) {
    HF_TRY(const CommandEnd end,
           source.data.run_tool(source.place, {"sh", "-c", kIsSqliteScript, found.file}, {{}, {}, source.stop}));
    if (end.exit_code != 0) return {};
  }
  source.record("a database's file: " + found.file);
  return fail(Code::refused, "workload.snapshot.database", source.volume,
              fmt::format("this volume has a {} database that is in use, and no pause could copy its files. Save it as "
                          "'postgresql', as 'mysql' or with a 'save' command, or under runc keep the volumes on Btrfs",
                          found.kind));
}

}  // namespace

void VolumeFiles::open(const std::vector<sealed::VolumeSpec>& volumes, bool is_final) {
  std::set<std::string> names;
  for (const sealed::VolumeSpec& each : volumes) {
    if (each.method != sealed::VolumeSpec::Method::files) continue;
    names.insert(each.name);
    recall(each.name);
    const auto record = [this, each](const std::string& text) { copier_.record(each, "tar", text); };
    volumes_.emplace_back(each, VolumeSource{setup_.data, each.name, each.name, stop_, record}, writer_,
                          known_[each.name]);
  }
  is_final_ = is_final;
  is_atomic_ = !is_final && !names.empty() && setup_.data.can_copy_atomically(names);
  can_pause_ = !setup_.data.is_cluster();
}

/// After a restart of the gateway, the last snapshot says what is known. Without it, every file is read.
void VolumeFiles::recall(const std::string& volume) {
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
  if (!visit_groups(read_index(setup_.store, last->snapshot, volume).value_or(""), add)) groups.clear();
}

Result<void> VolumeFiles::refuse_databases(const VolumeSource& source, const Listing& listing) {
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
    if (is_final_ || !(is_recent || is_open(each))) continue;
    return fail(Code::refused, "workload.snapshot.database", source.volume,
                "this volume has a mirror's state, and a copy of its files would repeat no erasures. Save it with "
                "'holdfast mirror save'");
  }
  if (is_copy) return {};
  const FoundDatabase database = find_database(listing, is_open);
  has_database_ = has_database_ || !database.kind.empty();
  // It recovers from a copy of one instant as from a power failure. settle() refuses it if it gets no such copy.
  return can_pause_ && !is_final_ ? Result<void>() : refuse_database(source, database);
}

Result<void> VolumeFiles::read_ahead(bool notes_places) {
  copy_.reset();
  for (Volume& each : volumes_) {
    each.source.place = each.name;
    each.saved = {};
    if (notes_places) {
      each.noted.reset();
    } else if (!each.noted) {
      each.noted = std::exchange(each.ahead, {});
    }
    if (is_atomic_ && notes_places) {
      HF_TRY(each.ahead, each.archive.list(false));
    }
  }
  if (is_atomic_) return {};
  for (int round = 1;; ++round) {
    HF_TRY(const bool is_worth_another, read_round(round));
    if (!is_worth_another || round == kAheadRoundsMax || setup_.data.is_cluster()) break;
  }
  for (Volume& each : volumes_) {
    if (can_pause_) HF_CHECK(each.archive.hash_large_files());
  }
  return {};
}

Result<bool> VolumeFiles::read_round(int round) {
  std::uint64_t bytes = 0;
  std::chrono::steady_clock::duration listing_time{};
  std::deque<Listing> earlier;
  std::vector<VolumeChange> changes;
  for (Volume& each : volumes_) {
    const Listing& before = earlier.emplace_back(std::exchange(each.ahead, {}));
    HF_TRY(each.ahead, each.archive.list(true));
    listing_time += each.listing_time = each.archive.listing_time();
    if (round == 1) HF_CHECK(refuse_databases(each.source, each.ahead));
    HF_TRY(const std::uint64_t read, each.archive.read_ahead(each.ahead));
    bytes += read;
    if (round > 1) changes.push_back({before, each.ahead});
  }
  // The first listing may have had to read the disk.
  can_pause_ = !setup_.data.is_cluster() && listing_time < kPausedListingMax;
  if (round > 1 && round < kAheadRoundsMax - 1 && !find_moved_file(changes).empty()) {
    HF_CHECK(sleep_unless_stopped(stop_, kRowFollowsMoveWithin));
    return true;
  }
  return bytes > kSmallRoundBytes || (round == 1 && !can_pause_);
}

Result<bool> VolumeFiles::capture(const Pause& pause, const std::set<std::string>& unpaused, bool is_patient) {
  if (is_atomic_) return capture_copy(pause);
  bool is_captured = false;
  HF_TRY(const bool has_lasted, pause([&]() -> Result<void> {
           const std::uint64_t patient = has_database_ ? kDatabasePauseBudgetBytes : kPatientPauseBudgetBytes;
           HF_TRY(is_captured, capture_listed(unpaused, is_patient ? patient : kPauseBudgetBytes));
           return {};
         }));
  listed_at_ = steady_now();
  // Another pause would be as long, or as impossible.
  if (!has_lasted) can_pause_ = false;
  for (Volume& each : volumes_) {
    if (!is_captured || !has_lasted) return false;
    HF_TRY(is_captured, each.archive.read_pinned());
    each.is_exact = true;
  }
  return is_captured && has_lasted;
}

Result<bool> VolumeFiles::capture_listed(const std::set<std::string>& unpaused, std::uint64_t budget_bytes) {
  for (Volume& each : volumes_) {
    HF_TRY(each.saved, each.archive.list(false));
    HF_TRY(const bool is_captured, each.archive.capture(each.saved, budget_bytes));
    if (!is_captured) return false;
  }
  // Two equal listings also exclude a writer that the pause does not reach.
  for (Volume& each : volumes_) {
    if ((each.listing_time > kQuickListing && !unpaused.contains(each.name)) || each.ahead.is_same(each.saved))
      continue;
    HF_TRY(const Listing after, each.archive.list(false));
    if (!each.saved.is_same(after)) return false;
  }
  return true;
}

Result<bool> VolumeFiles::capture_copy(const Pause& pause) {
  const auto while_paused = [&](const std::function<Result<void>()>& work) -> Result<void> {
    HF_TRY(const bool has_lasted, pause(work));
    if (has_lasted) return {};
    return fail(Code::unavailable, "workload.snapshot.pause", "",
                "the containers did not stay paused for the Btrfs snapshot; check the disk's load, and that "
                "control groups have a freezer");
  };
  HF_TRY(copy_, setup_.data.copy_atomically(while_paused));
  listed_at_ = steady_now();
  for (Volume& each : volumes_) {
    each.source.place = copy_->volumes() + "/" + each.name;
    HF_TRY(each.saved, each.archive.list(true));
    HF_CHECK(refuse_databases(each.source, each.saved));
  }
  return true;
}

Result<void> VolumeFiles::read_at_rest() {
  for (Volume& each : volumes_) {
    if (!copy_) {
      HF_TRY(each.saved, each.archive.list(true));
      HF_CHECK(refuse_databases(each.source, each.saved));
    }
    HF_CHECK(each.archive.update(each.saved));
    if (!each.archive.is_exact() || each.archive.has_padding())
      return fail(Code::unavailable, "workload.command.failed", each.name,
                  "this volume changed although no container runs; stop what else writes to it");
  }
  return {};
}

Result<bool> VolumeFiles::settle() {
  // A file that has moved out of a later volume may be in one that was read before.
  auto end = volumes_.end();
  bool has_settled = true;
  for (int pass = 0; pass < 2; ++pass) {
    auto last_with_loss = volumes_.begin();
    for (auto each = volumes_.begin(); each != end; ++each) {
      HF_TRY(const bool is_good, settle(*each));
      has_settled = has_settled && is_good;
      if (has_vanished_file({each->ahead, each->saved})) last_with_loss = each;
    }
    end = last_with_loss;
  }
  listed_at_ = steady_now();
  return has_settled;
}

bool VolumeFiles::is_settled_at_one_instant() const {
  return std::ranges::all_of(volumes_, [this](const Volume& each) {
    return each.is_exact && (volumes_.size() == 1 || each.ahead.is_same(each.saved));
  });
}

/// Each round reads what has changed, and lists the volume again. Two equal listings prove that the copy is of one
/// moment.
Result<bool> VolumeFiles::settle(Volume& volume) {
  FileArchive& archive = volume.archive;
  Listing& copied = volume.saved;
  archive.forget_recent();
  HF_TRY(copied, archive.list(true));
  if (volume.ahead.entries.empty()) HF_CHECK(refuse_databases(volume.source, copied));
  Settling settling(copied);
  for (int round = 1, calm = 0;; ++round) {
    HF_CHECK(archive.update(copied));
    HF_TRY(Listing after, archive.list(false));
    volume.is_exact = archive.is_exact() && !archive.has_padding() && copied.is_same(after);
    if (volume.is_exact) return true;
    const std::string doubt = settling.find_doubt(copied, after);
    const FoundDatabase database =
        find_database(copied, [&](const ListedEntry& each) { return settling.has_changed(each, after); });
    calm = doubt.empty() && database.kind.empty() && !archive.has_padding() ? calm + 1 : 0;
    if (calm >= kCalmRounds) return true;
    if (round == kRoundsMax) {
      HF_CHECK(refuse_database(volume.source, database));
      volume.source.record("files keep changing" + (doubt.empty() ? "" : ", such as " + doubt));
      setup_.notify(
          fmt::format("the files of volume '{}' did not settle; see the workload's output file. Put such files "
                      "on a volume that is 'none', or under runc keep the volumes on Btrfs",
                      volume.name));
      return false;
    }
    copied = std::move(after);
  }
}

std::string VolumeFiles::find_moved(const std::optional<std::set<std::string>>& among) const {
  std::vector<VolumeChange> changes;
  for (const Volume& each : volumes_) {
    if (!among || among->contains(each.name)) changes.push_back({each.places(), each.saved});
  }
  return find_moved_file(changes);
}

bool VolumeFiles::has_changed(const std::optional<std::set<std::string>>& among) const {
  return std::ranges::any_of(volumes_, [&among](const Volume& each) {
    return (!among || among->contains(each.name)) && !(each.is_exact && each.places().is_same(each.saved));
  });
}

bool VolumeFiles::has_recent_file(std::chrono::nanoseconds within) const {
  return std::ranges::any_of(volumes_, [within](const Volume& volume) {
    return std::ranges::any_of(volume.saved.entries, [&](const ListedEntry& each) {
      return each.type == 'f' && each.changed_ns + within.count() > volume.saved.began_ns;
    });
  });
}

Result<bool> VolumeFiles::finish(Inventory& inventory) {
  if (copy_) HF_CHECK(read_at_rest());
  bool is_complete = true;
  for (Volume& each : volumes_) {
    HF_CHECK(each.archive.finish());
    inventory.volumes[each.name] = {"files", each.saved.entries.size(),
                                    each.is_exact ? listing_digest(each.saved) : ""};
    if (!each.archive.has_long_path()) continue;
    const Error incomplete{
        Code::refused, "workload.snapshot.path", each.name,
        "a path of over 4,094 bytes cannot be saved; shorten or delete the one that the workload's output file names"};
    if (is_final_) return std::unexpected(incomplete);
    setup_.notify(incomplete.text());
    is_complete = false;
  }
  return is_complete;
}

}  // namespace holdfast::workload
