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

}  // namespace holdfast::ledger
