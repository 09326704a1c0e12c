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
  std::vector<std::size_t> changed_tables{};  ///< without those that only a cascade or a trigger changes
};

/// True if nobody has decided about a table that the law often requires to be kept.
bool awaits_decision(const SourceTable& table);
/// The tables with rows of people whose fate the draft cannot tell, because their link is guessed, they may be shared,
/// or they await a decision.
std::vector<const Owned*> open_tables(const Source& source, const Proposal& proposal);

/// The links, with their tables, by which the test accounts show that other people's rows can point to a deleted one,
/// and about which nobody has decided.
std::vector<std::pair<std::size_t, ForeignKey>> open_links(const Source& source, const Proposal& proposal);
/// True for a column in whose texts the test accounts' ids were found, if those are long enough to be replaced there.
bool has_embedded_ids(const Source& source, const SourceTable& table, std::size_t column);
/// True if the user has decided that these rows stay, or the rows through which they belong to a person.
bool is_kept(const Source& source, const Owned& rows);

/// The steps, in order, for a person of the table `people`. Those that need no confirmation follow only declared,
/// observed or confirmed links, and delete other people's rows only as the user has decided.
std::vector<ErasureStep> erasure_steps(const Source& source, const Proposal& proposal, std::size_t people);

}  // namespace holdfast::importer::draft
