// The channels of an answer, grouped so that each flow, depositor or role appears once.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "analysis/asked.h"
#include "analysis/reach.h"

namespace holdfast::analysis {

struct Way {
  /// One thing that a channel of this way carries.
  struct Item {
    std::string name;      ///< "profile.email", "subject ids"
    std::string category;  ///< empty if it is uncategorised
    std::string form;      ///< "clear", "token", "first 3", "aggregate"
    agreement::Channel::Kind channel{};
    bool is_own = false;  ///< the recipient is the collection's only depositor
    bool while_suspended = false, while_restricted = false;
  };

  std::string to;    ///< the party; empty for anybody
  std::string flow;  ///< empty if no flow opens it
  bool needs_ticket = false;
  std::uint32_t line = 0;
  std::string text;  ///< one line for people; empty for the public log, which has a note
  std::vector<Item> items;
};

/// Every way in which what was asked about reaches those whom the question is about, in the plan's order.
/// Uncategorised keys and ids are included, because they may contain anything.
std::vector<Way> list_ways(const Asked& asked, const Reach& reach);

/// docs/oversee/ask.md lists the members.
boost::json::array ways_json(const std::vector<Way>& ways);

}  // namespace holdfast::analysis
