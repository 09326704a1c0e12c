// What a workload's release changes in its public statement.
#pragma once

#include <boost/json/array.hpp>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// Lists changes as compare_releases does, for the objects "container/NAME" and "volume/NAME". A signed
/// file has one change for each run of lines that differ. A cluster's manifests and images are not compared.
boost::json::array compare_specs(const sealed::WorkloadSpec& before, const sealed::WorkloadSpec& after);

}  // namespace holdfast::workload
