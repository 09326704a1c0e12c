#pragma once

#include "workload/runner.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// Restores the machine's newest good snapshot into a sandbox without a gateway, compares it, starts `spec` on it,
/// and deletes the copy. The app must listen on the ports among `endpoints`. It blocks, and notifies why a test did not
/// pass.
SnapshotTest test_snapshot(const Launch& launch, const sealed::WorkloadSpec& spec,
                           const std::vector<Policy::Entry>& endpoints, const std::stop_token& stop);

}  // namespace holdfast::workload
