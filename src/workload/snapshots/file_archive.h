#pragma once

#include <span>

#include "workload/filter/listing.h"
#include "workload/snapshots/data.h"
#include "workload/snapshots/file_index.h"
#include "workload/snapshots/pinned_file.h"

namespace holdfast::workload {

/// A volume's folder, or its copy.
struct VolumeSource {
  WorkloadData& data;
  std::string volume;
  std::string place;  ///< for run_tool: the volume, or its atomic copy
  std::stop_token stop;
  std::function<void(const std::string&)> record;  ///< gets text that the workload chose
};

/// Lists a volume that nothing changes.
Result<Listing> list_volume(const VolumeSource& source);

/// Brings the archive of a `files` volume up to date with a listing. It reads only the groups that are not known.
class FileArchive {
 public:
  /// Borrows all.
  FileArchive(const VolumeSource& source, SnapshotWriter& writer, KnownGroups& known)
      : source_(source), writer_(writer), known_(known) {}
  FileArchive(const FileArchive&) = delete;
  FileArchive& operator=(const FileArchive&) = delete;
  /// Leaves in `known` what the next snapshot can use, also after a failure.
  ~FileArchive();

  /// A write to a mapped page changes the file's times only if that page was clean. A file's times are therefore
  /// trusted only if they are older than the last listing that `syncs`.
  Result<Listing> list(bool syncs);
  /// How long the last listing took, without its sync.
  std::chrono::steady_clock::duration listing_time() const { return listing_time_; }
  /// Has the groups read again whose times were not trusted when they were read.
  void forget_recent();
  /// Sets `is_unread` in the listing.
  Result<void> update(Listing& listing);

  // These four get the files as they are during a pause, and read little during it.
  /// Reads what has changed while the app runs, except for large files that keep changing. Returns the bytes.
  Result<std::uint64_t> read_ahead(Listing& listing);
  /// Prepares those large files for the pause.
  Result<void> hash_large_files();
  /// Takes the place of update() during the pause. It takes what it reads from `budget_bytes`, and pins the large files
  /// that do not fit. Returns false if too much has changed.
  Result<bool> capture(Listing& listing, std::uint64_t& budget_bytes);
  /// Reads the pinned files after the pause. Returns false if one has changed too much.
  Result<bool> read_pinned();

  /// False if the last update read something else than the listing says.
  bool is_exact() const { return inexact_.empty(); }
  /// True if a file shrank meanwhile. tar pads it with zeros, which it never had.
  bool has_padding() const { return has_padding_; }
  /// True if the last listing left out a path that is too long for tar to extract.
  bool has_long_path() const { return has_long_path_; }
  /// Makes the last update the volume's part.
  Result<void> finish();

 private:
  using Members = std::span<ListedEntry* const>;
  struct Group {
    GroupStamp stamp;
    std::uint32_t first = 0, count = 0;  ///< in order_
  };
  struct Inexact {
    Bytes digests;
    std::uint64_t members = 0;
  };
  class Reading;
  Result<void> forget_unusable();
  /// Returns the groups that are not known.
  Result<std::vector<const Group*>> plan(Listing& listing);
  Members members_of(const Group& group) const { return Members(order_).subspan(group.first, group.count); }
  /// Null unless the group is one large file, which can be opened.
  PinnedFile* open_large(const Group& group);
  std::uint64_t bytes_of(const Group& group) const;
  Result<void> read(std::vector<const Group*> wanted);

  const VolumeSource& source_;
  SnapshotWriter& writer_;
  KnownGroups& known_;
  std::vector<ListedEntry*> order_;  ///< of the last listing that was planned
  std::deque<Group> groups_;
  std::map<std::uint64_t, PinnedFile> large_files_;  ///< by inode
  std::set<std::uint64_t> large_files_read_;
  std::vector<const Group*> pinned_;
  std::map<GroupStamp, Inexact> inexact_;
  std::int64_t began_ns_ = 0;
  std::chrono::steady_clock::duration listing_time_{};
  bool has_padding_ = false, has_long_path_ = false;
};

}  // namespace holdfast::workload
