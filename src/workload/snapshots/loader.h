// Moves existing data into new volumes, through the steps of a restore.
#pragma once

#include "workload/load/load_plan.h"
#include "workload/snapshots/lifecycle.h"
#include "workload/snapshots/volume_copier.h"

namespace holdfast::workload {

/// Takes the place of prepare_volumes. It checks each input, discards what an interrupted load wrote, and sets
/// `setup.loads`, unless these options have been loaded before. Errors: "workload.load.*"; those of prepare_volumes.
Result<VolumeState> prepare_load(SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const RestoreRequest& request,
                                 const std::vector<LoadOption>& options);

/// The checks of prepare_load that need only the options' volumes.
Result<void> check_loadable(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const RestoreRequest& request,
                            const std::vector<LoadOption>& options);
/// True if that error means that volumes or snapshots are in the way.
bool has_data_already(const Error& error);

/// Logs `launch.snapshots->loads`, and then writes them. It blocks until that is done or `stop` is requested.
Result<void> load_existing_data(const Launch& launch, const Runtime& runtime, const std::stop_token& stop,
                                const VolumeCopier::BeforeWriting& before_writing,
                                const VolumeCopier::RunOnly& run_only);

}  // namespace holdfast::workload
