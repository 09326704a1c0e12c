#pragma once

#include "workload/filter/settling.h"
#include "workload/snapshots/file_archive.h"
#include "workload/snapshots/volume_copier.h"

namespace holdfast::workload {

/// Writes the parts of one snapshot. It borrows its arguments, and its calls block.
class SnapshotSaver {
 public:
  struct Request {
    const VolumeState& state;              ///< says which releases serve
    const sealed::WorkloadSpec& in_force;  ///< A restore starts this one, so it needs its images and secrets too.
    std::stop_token stop;
    std::function<Result<void>()> stop_containers{};  ///< only for the last snapshot before a handover
  };
  /// `known` is by volume, and lasts from one snapshot to the next.
  SnapshotSaver(const SnapshotSetup& setup, Runtime& runtime, const PodEvents& events, const Request& request,
                SnapshotWriter& writer, std::map<std::string, KnownGroups>& known)
      : setup_(setup),
        runtime_(runtime),
        request_(request),
        writer_(writer),
        known_(known),
        copier_(setup, runtime, events, request.stop) {}

  /// Returns false if the files of a volume never settled.
  Result<bool> write();

 private:
  Result<std::string> describe_contents(const std::vector<sealed::VolumeSpec>& volumes) const;
  Result<void> write_images_and_secrets();
  Result<bool> write_matching_volumes(const std::vector<sealed::VolumeSpec>& volumes);
  FileArchive::Source source_of(const sealed::VolumeSpec& volume, const std::string& copy);
  Result<bool> write_volumes(std::vector<sealed::VolumeSpec> volumes);
  Result<bool> write_files(const sealed::VolumeSpec& volume, const std::string& copy);
  void recall(const std::string& volume);
  Result<void> refuse_databases(const FileArchive::Source& source, const Listing& listing);
  Result<bool> settle(const FileArchive::Source& source, FileArchive& archive, Listing& copied);

  const SnapshotSetup& setup_;
  Runtime& runtime_;
  const Request& request_;
  SnapshotWriter& writer_;
  std::map<std::string, KnownGroups>& known_;
  VolumeCopier copier_;
  std::map<std::string, FolderPlaces> places_;  ///< before the dumps, by volume
  bool has_moved_folder_ = false;
};

}  // namespace holdfast::workload
