#pragma once

#include <string>

#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

/// The mapping file for `holdfast mirror`, of a database. `zone` is that of times without one. With `container`, it is
/// for a workload in which that container runs PostgreSQL.
std::string write_mapping(const Source& source, const Proposal& proposal, const std::string& zone,
                          const std::string& container = {});

}  // namespace holdfast::importer::draft
