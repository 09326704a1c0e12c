#pragma once

#include "workload/runtime.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// Saves and restores single volumes, by tar or by the release's commands. What those print, and their exit codes, go
/// only to the workload's output file. All calls block until they are done or `stop` is requested.
class VolumeCopier {
 public:
  VolumeCopier(const SnapshotSetup& setup, const Runtime& runtime, const PodEvents& events, std::stop_token stop)
      : setup_(setup), runtime_(runtime), events_(events), stop_(std::move(stop)) {}
  VolumeCopier(const VolumeCopier&) = delete;
  VolumeCopier& operator=(const VolumeCopier&) = delete;
  ~VolumeCopier() { setup_.data.detach(); }

  /// With `is_in_use`, files may change meanwhile, and a database among them is refused.
  Result<void> save_files(const sealed::VolumeSpec& volume, bool is_in_use, const ByteSink& sink);
  Result<void> save_by_command(const sealed::VolumeSpec& volume, const ByteSink& sink);
  /// Only a volume with a `restore` command needs its container. The others are read back and compared.
  Result<void> restore(const sealed::VolumeSpec& volume, std::uint64_t snapshot);
  /// Repeats the `ready` command until it succeeds.
  Result<void> await_ready(const sealed::VolumeSpec& volume);

 private:
  Result<void> repeat(const sealed::VolumeSpec& volume, const char* step, const std::vector<std::string>& words,
                      Moment until);
  Result<void> check(const sealed::VolumeSpec& volume, const char* step, Result<CommandEnd> end);
  void record(const sealed::VolumeSpec& volume, const char* step, const std::string& messages);

  const SnapshotSetup& setup_;
  const Runtime& runtime_;
  const PodEvents& events_;
  std::stop_token stop_;
  std::string last_recorded_;
};

}  // namespace holdfast::workload
