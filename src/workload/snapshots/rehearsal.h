#pragma once

#include "workload/runner.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

struct Rehearsal {
  const sealed::WorkloadSpec &serving, &next;
  std::uint64_t snapshot = 0;  ///< of `serving`
  const std::vector<Policy::Entry>& endpoints;
};

/// Restores the snapshot into a scratch sandbox, upgrades that to the next release, and checks it. It blocks. Returns
/// the step that has failed, after notifying why: "containers", "tasks", "ports", "mapping", "uploads" or "erasure".
/// It is empty if all have passed. An error says nothing about the release.
Result<std::string> rehearse(const Launch& live, const Rehearsal& rehearsal, const std::stop_token& stop);

}  // namespace holdfast::workload
