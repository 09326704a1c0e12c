#pragma once

#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// Passes on an archive that tar extracts into `volume`, and turns the long runs of zeros that tar has written into
/// holes. Snapshots of 0.6.0 and most tar files have the holes of sparse files as zeros, which could fill the disk.
/// It borrows `data`, and changes nothing in a cluster.
ByteSource with_holes(WorkloadData& data, const std::string& volume, const ByteSource& archive);

}  // namespace holdfast::workload
