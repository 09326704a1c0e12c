#pragma once

#include "workload/runtime.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// Runs the release's commands, and restores volumes. What the commands print, and their exit codes, go
/// only to the workload's output file. All calls block until they are done or `stop` is requested.
class VolumeCopier {
 public:
  VolumeCopier(const SnapshotSetup& setup, const Runtime& runtime, const PodEvents& events, std::stop_token stop)
      : setup_(setup), runtime_(runtime), events_(events), stop_(std::move(stop)) {}
  VolumeCopier(const VolumeCopier&) = delete;
  VolumeCopier& operator=(const VolumeCopier&) = delete;
  ~VolumeCopier() { setup_.data.detach(); }

  Result<void> save_by_command(const sealed::VolumeSpec& volume, const ByteSink& sink);
  using BeforeWriting = std::function<Result<void>(const std::string&)>;
  using RunOnly = std::function<Result<void>(const std::set<std::string>&)>;
  /// Restores the snapshot's volumes through fill().
  Result<void> load(const sealed::WorkloadSpec& spec, std::uint64_t snapshot, const BeforeWriting& before_writing,
                    const RunOnly& run_only);
  /// Calls `before_writing` and `write_one` for each volume. It starts the containers that the `restore` commands need
  /// through `run_only`.
  Result<void> fill(std::vector<sealed::VolumeSpec> volumes,
                    const std::function<Result<void>(const sealed::VolumeSpec&)>& write_one,
                    const BeforeWriting& before_writing, const RunOnly& run_only);
  /// Passes `data` to the volume's `restore` or `restore-to`, or extracts it.
  Result<void> write(const sealed::VolumeSpec& volume, const ByteSource& data);
  /// Repeats the `ready` command until it succeeds.
  Result<void> await_ready(const sealed::VolumeSpec& volume, Moment until = Moment::max());
  void record(const sealed::VolumeSpec& volume, const char* step, const std::string& messages);
  Result<void> repeat(const sealed::VolumeSpec& volume, const char* step, const std::vector<std::string>& words,
                      Moment until);
  Result<void> check(const sealed::VolumeSpec& volume, const char* step, Result<CommandEnd> end);

 private:
  Result<void> restore(const sealed::VolumeSpec& volume, std::uint64_t snapshot);
  Result<void> run_script(const sealed::VolumeSpec& volume, const char* step, const char* script,
                          const ByteSource& input = {});

  const SnapshotSetup& setup_;
  const Runtime& runtime_;
  const PodEvents& events_;
  std::stop_token stop_;
  std::string last_recorded_;
};

}  // namespace holdfast::workload
