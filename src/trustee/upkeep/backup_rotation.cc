// One run of the backup timer: copy, check, and only then prune.
#include <algorithm>
#include <boost/json.hpp>

#include "agreement/span.h"
#include "base/priority.h"
#include "storage/shared.h"
#include "trustee/backup/folder.h"
#include "trustee/impl.h"
#include "trustee/upkeep/backup_check.h"
#include "trustee/upkeep/backups.h"
#include "vault/files/snapshot_shelf.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {

class Backups::Rotation {
 public:
  Rotation(Backups& owner, const std::atomic<bool>& stop) : owner_(owner), stop_(stop) {}

  Result<void> open();
  Result<std::string> run(bool only_if_due);

 private:
  using Path = std::filesystem::path;
  struct Listing {
    std::vector<backups::Part> all;  ///< keys first, because erasure depends on them
    std::optional<backups::Part> good;
  };

  bool is_default() const { return options_.records.empty(); }
  Path keys_of(const backups::Part& records) const { return keys_.path() / records.path.filename(); }
  std::string epoch() const;
  Result<void> may_continue() const;
  Result<Listing> list() const;
  Result<void> discard_drafts() const;
  Result<void> take(const Listing& before);
  Result<void> check(const Path& records, const Path& keys);
  Result<void> require_snapshots(const std::vector<vault::SnapshotHeader>& before) const;
  Result<void> prune(bool has_new);
  Result<void> note_folders();
  Result<void> destroy_unneeded_root_keys(const Listing& found, const std::set<std::string>& parents) const;

  Backups& owner_;
  const std::atomic<bool>& stop_;
  Trustee::Impl& self_ = owner_.self_;
  const BackupSettings& options_ = self_.options.backups;
  const backups::State state_ = owner_.state();
  const backups::Folder default_records_{options_.fallback + "/records", state_.series};
  const backups::Folder default_keys_{options_.fallback + "/keys", state_.series};
  const backups::Folder records_ = is_default() ? default_records_ : backups::Folder(options_.records, state_.series);
  const backups::Folder keys_ = is_default() ? default_keys_ : backups::Folder(options_.keys, state_.series);
  std::vector<backups::Folder> folders_{keys_, records_};  ///< that are pruned
  Descriptor lock_;
  std::set<std::uint64_t> checked_snapshots_;
  boost::json::object report_;
};

Result<void> Backups::Rotation::open() {
  if (is_default() && storage::shared(self_.store)) {
    return fail(Code::invalid, "backup.cluster", "",
                "any server of a cluster can lead, so set 'records' and 'keys' under 'backups' in holdfast.yaml to "
                "folders that all servers mount");
  }
  for (const backups::Folder& folder : folders_) {
    std::error_code why;  // Folder::open reports the other causes.
    if (is_default()) std::filesystem::create_directories(folder.path().parent_path(), why);
    if (why == std::errc::no_space_on_device)
      return fail(Code::unavailable, "backup.room", folder.path().parent_path(), "the disk is full; free some space");
    HF_CHECK(folder.open(!is_default() && state_.parents.contains(folder.path().parent_path())));
  }
  std::error_code ignored;
  // The backups from before the folders were configured must expire too.
  for (const backups::Folder& former : {default_keys_, default_records_}) {
    const auto is_same = [&](const auto& each) {
      return std::filesystem::equivalent(each.path(), former.path(), ignored);
    };
    if (std::ranges::none_of(folders_, is_same)) folders_.push_back(former);
  }
  HF_TRY(lock_, records_.lock());
  return {};
}

std::string Backups::Rotation::epoch() const {
  std::string out = std::to_string(self_.vault->lifecycle().restored_at().value_or(0));
  for (const vault::RootKeyId& id : self_.roots.ids()) out += " " + to_hex(id.view());
  return out;
}

Result<void> Backups::Rotation::may_continue() const {
  yield_now_and_then();
  if (!stop_) return {};
  return fail(Code::unavailable, "backup.interrupted", "", "the server is stopping; the timer's next run starts again");
}

Result<Backups::Rotation::Listing> Backups::Rotation::list() const {
  Listing out;
  std::vector<std::vector<backups::Part>> found;
  for (const backups::Folder& folder : folders_) {
    HF_TRY(found.emplace_back(), folder.list());
    out.all.insert(out.all.end(), found.back().begin(), found.back().end());
  }
  out.good = backups::last_good(found[1], found[0]);
  return out;
}

Result<void> Backups::Rotation::discard_drafts() const {
  for (const backups::Folder& folder : folders_) HF_CHECK(folder.discard_draft());
  return {};
}

/// A shelf skips snapshots that it cannot open, so those that the store had throughout the run are looked up.
Result<void> Backups::Rotation::require_snapshots(const std::vector<vault::SnapshotHeader>& before) const {
  HF_TRY(const auto after, vault::SnapshotShelf(self_.store, *self_.vault).list());
  for (const vault::SnapshotHeader& each : before) {
    if (checked_snapshots_.contains(each.id) || std::ranges::count(after, each.id, &vault::SnapshotHeader::id) == 0)
      continue;
    return fail(Code::corrupt, "backup.snapshot", each.workload,
                "the backup lacks a snapshot of this workload; check its disks");
  }
  return {};
}

Result<void> Backups::Rotation::check(const Path& records, const Path& keys) {
  HF_TRY(CheckedBackup checked, check_backup(self_, records, keys, [this] { return may_continue(); }));
  report_["checked"] = {{"entries", checked.entries},
                        {"records", checked.records},
                        {"files", checked.files},
                        {"snapshots", checked.snapshots.size()}};
  checked_snapshots_ = std::move(checked.snapshots);
  return {};
}

Result<void> Backups::Rotation::take(const Listing& before) {
  const Path data = options_.data;
  HF_CHECK(records_.require_room(std::array{data / "records", data / "log", data / "files"}));
  HF_CHECK(keys_.require_room(std::array{data / "keys"}));
  backups::Part part{{}, 1, self_.clock.now(), epoch(), false};
  for (const backups::Part& each : before.all) part.number = std::max(part.number, each.number + 1);
  HF_TRY(const auto snapshots, vault::SnapshotShelf(self_.store, *self_.vault).list());
  HF_CHECK(owner_.copy(records_.draft(), keys_.draft()));
  Result<void> checked = check(records_.draft(), keys_.draft());
  if (checked) checked = require_snapshots(snapshots);
  if (!checked) HF_CHECK(may_continue());
  // A failed backup stays until the next one, because one damaged file must not leave the records without any.
  part.has_passed = checked.has_value();
  HF_CHECK(keys_.publish(part));
  HF_CHECK(records_.publish(part));
  if (!checked)
    checked.error().what = "the new backup failed its check, and its name ends in '-failed': " + checked.error().what;
  return checked;
}

Result<void> Backups::Rotation::prune(bool has_new) {
  HF_TRY(const Listing found, list());
  // A backup goes early if it would outlive its retention before the next occasion to delete it.
  const UnixMillis ahead = backups::kTickMs + (has_new ? backups::interval_for(state_.keep_ms) : 0);
  const UnixMillis cutoff = self_.clock.look().ended() + ahead - state_.keep_ms;
  const backups::Part good = found.good.value_or(backups::Part());
  std::vector<backups::Part> old = backups::expired(found.all, good, found.good ? cutoff : 0);
  Result<void> out;
  // Failing backups must neither hold up erasure nor keep a disk full, provided that the last good one is still good.
  if (!has_new && std::ranges::any_of(old, &backups::Part::has_passed)) out = check(good.path, keys_of(good));
  if (!out) old = backups::expired(found.all, good, 0);
  boost::json::array pruned;
  for (const backups::Part& each : old) {
    const Result<void> removed = backups::prune(each);
    if (removed) pruned.emplace_back(each.path.string());
    if (out) out = removed;
  }
  report_["pruned"] = std::move(pruned);
  return out;
}

Result<void> Backups::Rotation::note_folders() {
  HF_TRY(Listing found, list());
  std::set<std::string> parents;
  if (!is_default()) parents = {records_.path().parent_path().string(), keys_.path().parent_path().string()};
  // A folder that left the configuration is only reported, because a copy of this store may be using it.
  for (const std::string& former : state_.parents) {
    for (const backups::Part& each :
         backups::Folder(former, state_.series).list().value_or(std::vector<backups::Part>())) {
      parents.insert(former);
      found.all.push_back(each);
    }
  }
  const backups::Part good = found.good.value_or(backups::Part());
  const backups::Part oldest =
      found.all.empty() ? backups::Part() : std::ranges::min(found.all, {}, &backups::Part::at);
  const bool shares_disk =
      backups::share_a_disk(records_.path(), options_.data) || backups::share_a_disk(keys_.path(), options_.data);
  owner_.change([&](backups::State& state) {
    state.checked_at = good.at;
    state.records = good.path;
    state.keys = keys_of(good);
    state.oldest_at = oldest.at;
    state.oldest = oldest.path;
    state.parents = parents;
    state.shares_disk = shares_disk;
  });
  report_["directory"] = good.path.string();
  report_["keys_directory"] = keys_of(good).string();
  return destroy_unneeded_root_keys(found, parents);
}

/// A retired root key ends with the last backup whose label names it. Nothing shows when a manual backup is deleted,
/// or what a folder holds that is out of reach, so then the keys stay.
Result<void> Backups::Rotation::destroy_unneeded_root_keys(const Listing& found,
                                                           const std::set<std::string>& parents) const {
  if (!found.good || state_.manual_at != 0 || !std::ranges::includes(parents, state_.parents)) return {};
  for (const vault::RootKeyId& id : self_.roots.retired_ids()) {
    const auto needs_it = [name = to_hex(id.view())](const backups::Part& each) {
      return each.epoch.find(name) != std::string::npos;
    };
    if (std::ranges::none_of(found.all, needs_it)) HF_CHECK(self_.roots.destroy_retired(id));
  }
  return {};
}

Result<std::string> Backups::Rotation::run(bool only_if_due) {
  HF_CHECK(discard_drafts());
  Result<void> emptied;
  for (const backups::Folder& folder : folders_) {
    if (emptied) emptied = folder.empty_trash();
  }
  HF_TRY(const Listing before, list());
  const auto has_failed_since = [&](const backups::Part& each) {
    return !each.has_passed && before.good && each.number > before.good->number;
  };
  const bool is_due = !only_if_due || !before.good ||
                      backups::is_due(*before.good, epoch(), self_.clock.now(), state_.keep_ms) ||
                      std::ranges::any_of(before.all, has_failed_since);
  const Result<void> taken = is_due ? take(before) : Result<void>();
  // Every step runs, in this order, and the first error is reported.
  for (const Result<void>& step : {taken, emptied, discard_drafts(), prune(is_due && taken), note_folders()})
    HF_CHECK(step);
  report_["taken"] = is_due;
  report_["keep"] = agreement::span_text(std::chrono::seconds(state_.keep_ms / 1000));
  return boost::json::serialize(report_);
}

Result<std::string> Backups::rotate(bool only_if_due, const std::atomic<bool>& stop) {
  if (!self_.options.backups.has_timer) {
    return fail(Code::invalid, "backup.off", "",
                "holdfast.yaml has 'timer: off' under 'backups'; remove that, or disable holdfast-backup.timer");
  }
  HF_CHECK(self_.clock.known());
  const UnixMillis now = self_.clock.now();
  change([&](backups::State& state) { state.first_run_at = state.first_run_at != 0 ? state.first_run_at : now; });
  Rotation rotation(*this, stop);
  const Result<void> opened = rotation.open();
  if (!opened && opened.error().code == Code::conflict)
    return std::unexpected(opened.error());  // The other run reports.
  Result<std::string> out = opened ? rotation.run(only_if_due) : Result<std::string>(std::unexpected(opened.error()));
  change([&](backups::State& state) { state.failure = out ? "" : out.error().text(); });
  return out;
}

}  // namespace holdfast::trustee
