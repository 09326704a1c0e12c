#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "ledger/subjects/notices.h"

namespace holdfast::ledger {

/// Server, verifier and report tell what waits in the same members.
inline boost::json::array backlogs_json(const std::vector<NoticeBacklog>& backlogs) {
  boost::json::array out;
  for (const NoticeBacklog& each : backlogs) {
    out.push_back(boost::json::object{
        {"party", each.party}, {"waiting", each.waiting}, {"overdue", each.overdue}, {"due", to_rfc3339(each.due)}});
  }
  return out;
}

inline boost::json::array outcomes_json(const std::vector<OutcomeCounts>& outcomes) {
  boost::json::array out;
  for (const OutcomeCounts& each : outcomes) {
    boost::json::object counts;
    for (std::size_t i = 0; i < each.counts.size(); ++i) counts[kOutcomeWords[i]] = each.counts[i];
    if (each.counts[index_of(Outcome::kept)] == 0) counts.erase("kept");
    out.push_back(
        boost::json::object{{"party", each.party}, {"counts", std::move(counts)}, {"caveat", outcome_caveat()}});
  }
  return out;
}

}  // namespace holdfast::ledger
