#pragma once

#include "workload/snapshots/erasure_hold.h"
#include "workload/snapshots/volume_dump.h"
#include "workload/snapshots/volume_files.h"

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
        events_(events),
        request_(request),
        writer_(writer),
        known_(known),
        copier_(setup, runtime, events, request.stop),
        files_(setup, copier_, writer, known, request.stop) {}

  /// Returns false if data may be missing or torn, after notifying why.
  Result<bool> write();

 private:
  using Dumps = std::list<VolumeDump>;
  /// What one attempt at all volumes has achieved.
  struct Attempt {
    bool is_of_one_instant = false, has_settled = true;
    bool has_moved_file = false, has_unversioned_changes = false, has_rewritten_table = false;
    bool is_quick = false;  ///< The app could stay paused for as long as the dumps took.
    bool has_several_views = false;
    std::vector<std::string> lasting_doubts{};
    Result<void> failure{};  ///< as in VolumeDump::Doubts
  };
  /// For how long the dumps run within the pause.
  enum class Overlap : std::uint8_t {
    until_views,   ///< It applies only to dumps that show their views. Others run before the pause.
    until_output,  ///< Most tools have fixed their view when they begin to print.
    throughout,
  };

  Result<std::string> describe_contents(const std::vector<sealed::VolumeSpec>& volumes, bool has_starts) const;
  Result<void> write_images_and_secrets();
  void list_unsaved_volumes();
  Result<Dumps> prepare_dumps(bool of_mirrors);
  Result<bool> write_final();
  Result<bool> write_while_serving();
  Result<Attempt> attempt(Overlap overlap);
  /// Returns false if the files must be copied again after the dumps, which have been started in any case.
  Result<bool> start_at_one_instant(Dumps& dumps, Overlap overlap);
  Result<void> copy_files_alone(Attempt& out, bool has_read_ahead);
  Result<std::list<ErasureHold>> hold_erasures();
  Result<void> write_mirrors();
  Result<void> finish_dump(VolumeDump& dump, Attempt& out);
  Result<bool> pause(const std::function<Result<void>()>& work, const std::set<std::string>& spared);
  /// The volumes to which these containers can write.
  std::set<std::string> volumes_of(const std::set<std::string>& containers) const;
  bool report_doubts(const Attempt& last) const;

  const SnapshotSetup& setup_;
  Runtime& runtime_;
  const PodEvents& events_;
  const Request& request_;
  SnapshotWriter& writer_;
  std::map<std::string, KnownGroups>& known_;
  VolumeCopier copier_;
  VolumeFiles files_;
  std::vector<sealed::VolumeSpec> volumes_;
  Inventory inventory_;
  std::set<std::string> rewritten_;  ///< tables for which the dump was repeated
};

}  // namespace holdfast::workload
