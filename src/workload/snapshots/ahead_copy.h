#pragma once

#include <deque>

#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// The `files` volumes of a snapshot, restored before a handover so that its restore applies only the difference. The
/// copy ends with this process.
class AheadCopy {
 public:
  /// Reads the stream that kAheadTitle describes. Errors: invalid "workload.restore.stream".
  static Result<std::unique_ptr<AheadCopy>> receive(const Launch& launch, WorkloadData& data, int input);
  /// When the snapshot's `keep` ends.
  UnixMillis until() const { return until_; }

  /// Moves the volumes into place that the restore in `setup.state` can use, and deletes the others.
  Result<void> adopt(SnapshotSetup& setup, const sealed::WorkloadSpec& spec);

  struct Difference {
    Bytes files, folders;  ///< to delete first, each name with a NUL; a folder comes before its parent
    std::vector<PieceRange> pieces;
  };
  /// Null unless the volume was adopted.
  const Difference* difference_of(const std::string& volume) const;

 private:
  struct Group {
    Hash id;  ///< of its digests
    std::uint64_t members = 0;
    Bytes names{};
    bool has_folders = false;
  };
  Result<void> receive_volume(WorkloadData& data, const std::string& name, int input, const ByteSink& progress);
  static Result<Difference> compare(const std::deque<Group>& present, ByteView index);

  std::unique_ptr<DisposableFolder> folder_;
  std::string volumes_folder_;
  UnixMillis until_ = 0;
  std::map<std::string, std::deque<Group>> volumes_;
  std::map<std::string, Difference> differences_;
};

}  // namespace holdfast::workload
