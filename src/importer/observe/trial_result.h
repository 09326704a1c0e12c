// Judges the trial erasure of account 1 by the states before and after it.
#pragma once

#include "importer/draft/proposal.h"
#include "importer/observe/links.h"

namespace holdfast::importer::observe {

/// A number of rows for each table or column.
using Counts = std::map<std::string, std::size_t>;

struct TrialResult {
  std::string failure;  ///< why the SQL did not erase the account; empty if it did
  Counts erased{};      ///< the account's own rows that were deleted or detached
  Counts decided{};     ///< other rows that changed, as an answer or a foreign key says
  Counts harmed{};      ///< other rows that changed without such a reason
  Counts remaining{};   ///< columns that still have the account's name or id
  Counts kept{};        ///< the same, in tables whose rows an answer keeps
  Counts dangling{};    ///< columns that still have the id of another deleted row
  std::vector<std::string> files_removed{}, files_remaining{}, files_harmed{};

  bool has_passed() const { return failure.empty() && harmed.empty() && files_harmed.empty() && remaining.empty(); }
};
BOOST_DESCRIBE_STRUCT(TrialResult, (),
                      (failure, erased, decided, harmed, remaining, kept, dangling, files_removed, files_remaining,
                       files_harmed))

struct TrialStates {
  State before, after;
  /// The files that the mapping's expressions name in each.
  std::vector<std::string> named_before, named_after;
};

TrialResult judge_trial(const Source& source, const draft::Proposal& proposal, const Recording& recording,
                        const People& people, const TrialStates& states);

}  // namespace holdfast::importer::observe
