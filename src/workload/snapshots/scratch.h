// A second sandbox on a disposable copy of the volumes, for a snapshot's test and a release's rehearsal. It has no
// destination, no published port and no vault.
#pragma once

#include "workload/runtime.h"
#include "workload/snapshots/data.h"
#include "workload/snapshots/volume_copier.h"

namespace holdfast::workload {

/// Its release is staged, no container runs, and its volumes are empty.
struct Scratch {
  const Launch& launch;
  const SnapshotSetup& setup;
  const SandboxNetwork& network;
  Runtime& runtime;
  VolumeCopier& copier;
  const VolumeState& state;
  /// Also requested if the disk fills, or the time is over.
  std::stop_token stop;

  Result<void> run_only(const std::set<std::string>& containers) const;
  Result<void> restore(const sealed::WorkloadSpec& spec, const VolumeCopier::OnVolume& after_writing = {}) const;
  /// Waits until the containers have stayed up, and each port listens. Errors: unavailable
  /// "workload.snapshot.unstarted"; "workload.interrupted".
  enum class Tasks : std::uint8_t { count, take_their_time };
  Result<void> await_started(const sealed::WorkloadSpec& spec, const std::vector<Policy::Entry>& endpoints,
                             Tasks tasks) const;
  /// Prepares the statements of the release's mapping, if it has one.
  Result<bool> fits_schema(const sealed::WorkloadSpec& spec) const;
};

struct ScratchRequest {
  std::string label;  ///< marks its lines in the output
  const sealed::WorkloadSpec& spec;
  const SnapshotInfo& snapshot;
  bool has_live_secrets = false;  ///< Otherwise it has the snapshot's.
};

/// Runs `work`, and deletes the copy. It blocks. Errors: those of `work` and of the restore; unavailable
/// "workload.snapshot.room", "workload.command.timeout".
Result<void> in_scratch(const Launch& live, const ScratchRequest& request, const std::stop_token& stop,
                        const std::function<Result<void>(const Scratch&)>& work);

/// A suspension, a lost connection or an interruption says nothing about a snapshot or a release.
bool is_inconclusive(const Error& error, const std::stop_token& stop);

/// All but the mirror's.
std::set<std::string> containers_of_app(const sealed::WorkloadSpec& spec);

}  // namespace holdfast::workload
