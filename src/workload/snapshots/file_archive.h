#pragma once

#include <span>

#include "workload/filter/listing.h"
#include "workload/snapshots/data.h"
#include "workload/snapshots/file_index.h"

namespace holdfast::workload {

/// Brings the archive of a `files` volume up to date with a listing. It reads only the groups that are not known.
class FileArchive {
 public:
  struct Source {
    WorkloadData& data;
    std::string volume;
    std::string place;  ///< for run_tool: the volume, or its atomic copy
    std::stop_token stop;
    std::function<void(const std::string&)> record;  ///< gets text that the workload chose
  };
  /// Borrows all.
  FileArchive(const Source& source, SnapshotWriter& writer, KnownGroups& known)
      : source_(source), writer_(writer), known_(known) {}
  FileArchive(const FileArchive&) = delete;
  FileArchive& operator=(const FileArchive&) = delete;
  /// Leaves in `known` what the next snapshot can use, also after a failure.
  ~FileArchive();

  Result<Listing> list();
  /// Sets `is_unread` in the listing.
  Result<void> update(Listing& listing);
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
    std::uint32_t first = 0, count = 0;  ///< in the archive's order
  };
  struct Inexact {
    Bytes digests;
    std::uint64_t members = 0;
  };
  class Reading;
  Result<void> forget_unusable();
  Result<void> run(const std::vector<std::string>& words, const ByteSource& input, const ByteSink& output);
  Result<void> read(Members order, const std::vector<const Group*>& wanted);

  const Source& source_;
  SnapshotWriter& writer_;
  KnownGroups& known_;
  std::deque<Group> groups_;
  std::map<GroupStamp, Inexact> inexact_;
  std::int64_t began_ns_ = 0;
  bool has_padding_ = false, has_lost_way_ = false, has_long_path_ = false;
};

}  // namespace holdfast::workload
