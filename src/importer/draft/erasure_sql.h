// The SQL with which a drafted mapping erases a person in the app's database.
#pragma once

#include <string>
#include <vector>

#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

struct ErasureStep {
  std::string note;  ///< for the reviewer; may be empty
  std::string sql;   ///< $1 is the person's id. Empty if there is only a note
  bool needs_confirmation = false;
};

/// The steps, in order, for a person of the table `people`. Those that need no confirmation follow only declared or
/// confirmed links, and delete only the person's own rows.
std::vector<ErasureStep> erasure_steps(const Source& source, const Proposal& proposal, std::size_t people);

}  // namespace holdfast::importer::draft
