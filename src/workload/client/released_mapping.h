// Reads a confined mirror's mapping back from a release, for checks that run outside the mirror.
#pragma once

#include "mirror/source/mapping.h"
#include "sealed/provenance/workload_spec.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

struct ReleasedMapping {
  mirror::Mapping mapping;
  std::string container, database;  ///< of its source; the container is empty if the source is outside
};

/// Nothing if the release has no confined mirror, or if this program cannot read its mapping.
std::optional<ReleasedMapping> find_released_mapping(const sealed::WorkloadSpec& spec);

/// The statements that must fit the schema if the release's mirror is to read and erase. It may have none.
SchemaCheck schema_check_of(const sealed::WorkloadSpec& spec);

}  // namespace holdfast::workload
