#pragma once

#include <list>

#include "workload/snapshots/file_archive.h"
#include "workload/snapshots/inventory.h"
#include "workload/snapshots/volume_copier.h"

namespace holdfast::workload {

/// Saves all `files` volumes of one snapshot. One of capture(), settle() and read_at_rest() must succeed before
/// finish(). It borrows its arguments, and its calls block.
class VolumeFiles {
 public:
  /// `known` is by volume, and lasts from one snapshot to the next.
  VolumeFiles(const SnapshotSetup& setup, VolumeCopier& copier, SnapshotWriter& writer,
              std::map<std::string, KnownGroups>& known, std::stop_token stop)
      : setup_(setup), copier_(copier), writer_(writer), known_(known), stop_(std::move(stop)) {}

  /// With `is_final`, nothing will run while they are read.
  void open(const std::vector<sealed::VolumeSpec>& volumes, bool is_final);
  std::size_t count() const { return volumes_.size(); }

  /// Reads what has changed while the app runs, until little is left for a pause. With `notes_places`, it keeps the
  /// last listing for find_moved() and has_changed().
  Result<void> read_ahead(bool notes_places);
  /// False in a cluster, and if listing the files takes too long.
  bool can_pause() const { return can_pause_; }
  /// Runs its argument while the app is paused. Returns true if the pause has lasted throughout.
  using Pause = std::function<Result<bool>(const std::function<Result<void>()>&)>;
  /// Gets all volumes as they are during one pause. The volumes in `unpaused` have a writer that keeps running. With
  /// `is_patient`, it reads more during the pause. Returns false if it has failed; read_ahead() may then be repeated.
  Result<bool> capture(const Pause& pause, const std::set<std::string>& unpaused, bool is_patient);
  /// Reads each volume until it is consistent in itself, without a pause. Returns false if one never was.
  Result<bool> settle();
  /// True if the listings of read_ahead() and settle() show that the volumes rested together.
  bool is_settled_at_one_instant() const;
  Result<void> read_at_rest();
  /// When capture() or settle() saw the files last.
  Moment listed_at() const { return listed_at_; }

  /// Both compare what will be saved with the noted places, in the volumes `among` or in all.
  /// The result is the workload's text.
  std::string find_moved(const std::optional<std::set<std::string>>& among) const;
  bool has_changed(const std::optional<std::set<std::string>>& among) const;
  /// True if a file that will be saved had changed so shortly before it was listed.
  bool has_recent_file(std::chrono::nanoseconds within) const;

  /// Writes the parts. Returns false if a file had to be left out.
  Result<bool> finish(Inventory& inventory);

 private:
  struct Volume {
    Volume(const sealed::VolumeSpec& spec, VolumeSource from, SnapshotWriter& writer, KnownGroups& known)
        : name(spec.name), source(std::move(from)), archive(source, writer, known) {}
    std::string name;
    VolumeSource source;
    FileArchive archive;
    Listing ahead;                 ///< of the last round before the pause
    std::optional<Listing> noted;  ///< It takes the place of `ahead` for find_moved() after a further read_ahead().
    Listing saved;
    bool is_exact = true;
    std::chrono::steady_clock::duration listing_time{};
    const Listing& places() const { return noted ? *noted : ahead; }
  };

  void recall(const std::string& volume);
  Result<void> refuse_databases(const VolumeSource& source, const Listing& listing);
  /// Returns true if another round is worth its time.
  Result<bool> read_round(int round);
  Result<bool> capture_copy(const Pause& pause);
  Result<bool> capture_listed(const std::set<std::string>& unpaused, std::uint64_t budget_bytes);
  Result<bool> settle(Volume& volume);

  const SnapshotSetup& setup_;
  VolumeCopier& copier_;
  SnapshotWriter& writer_;
  std::map<std::string, KnownGroups>& known_;
  std::stop_token stop_;
  std::unique_ptr<DisposableFolder> copy_;
  std::list<Volume> volumes_;
  Moment listed_at_;
  bool is_final_ = false, is_atomic_ = false, can_pause_ = false, has_database_ = false;
};

}  // namespace holdfast::workload
