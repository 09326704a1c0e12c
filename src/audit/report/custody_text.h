// Sentences about the members of ledger::custody_json, for the report and for `doctor`.
#pragma once

#include <boost/json/value.hpp>
#include <string>

namespace holdfast::report {

/// Of an item of "gaps".
std::string gap_text(const boost::json::value& gap);
/// Of an item of "successions".
std::string succession_text(const boost::json::value& change);
/// Of an item of "holders", or of "rehearsal".
std::string holder_text(const boost::json::value& holder);
/// Of an item of "snapshots".
std::string snapshots_text(const boost::json::value& last);
/// What a snapshot lacks, from the member "gaps" of such an item or of a listed snapshot. Empty if nothing.
std::string snapshot_gaps_text(const boost::json::value& snapshot);
/// Of an item of "keyholders": "agent: its copy is 3 days old, OVERDUE".
std::string keyholder_text(const boost::json::value& holder);

}  // namespace holdfast::report
