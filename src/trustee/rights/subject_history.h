// What the log and the agreements say about who learned something of one person, for that person's export.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <map>
#include <string>

#include "evidence/subjects/index.h"
#include "ledger/governance/custody.h"
#include "trustee/governance/declared.h"

namespace holdfast::trustee {

struct SubjectHistory {
  using ChosenAt = std::map<std::string, UnixMillis>;

  boost::json::array recipients;  ///< who received what, each described by the agreement of its time
  ChosenAt chosen_at;             ///< when they last chose, by use
};

/// Blocks while it reads the bundles that mention the subject. `on_entry` gets the index and private part of each split
/// entry about them, as a JSON object.
Result<SubjectHistory> read_history(evidence::subjects::Index& subjects, const Declared& declared,
                                    const Pseudonym& subject, const std::function<void(std::string_view)>& on_entry);

/// The channels of all agreements whose use leaves no entry about a single person.
boost::json::array standing_channels(const Declared& declared, std::uint32_t version_in_force);
/// The channel of a successor or a rehearser. `version` describes that party.
boost::json::object describe_holder(const agreement::Plan& version, const ledger::Custody::Holder& holder,
                                    UnixMillis now);

/// The workloads of all agreements, with the destinations and ports that may have received the person's data. The
/// gateway cannot tell whose data a connection carries, so the list is the same for everybody.
boost::json::array list_workloads(const Declared& declared, std::uint32_t version_in_force);

}  // namespace holdfast::trustee
