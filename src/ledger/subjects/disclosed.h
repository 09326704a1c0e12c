// What an entry disclosed about its subject. The report and a person's export both use this.
#pragma once

#include <optional>
#include <vector>

#include "agreement/checks/channels.h"
#include "evidence/formats/entry.h"

namespace holdfast::ledger {

struct Disclosed {
  agreement::PartyIndex to = 0;
  agreement::Channel::Kind channel =
      agreement::Channel::Kind::fields;  ///< or module_output, exports, link, query, count
  std::optional<agreement::FlowIndex> flow;
  /// What the recipient learned beyond the entry's `gives`: the fields of a lookup, record keys, deposit times and the
  /// subject's id. For an export or a link, everything.
  std::vector<agreement::Datum> besides;
};

/// `plan` is the agreement that was in force at the entry. Nothing if the entry disclosed nothing about a person to a
/// party, or names a flow or party that the plan lacks. The leaf is enough.
std::optional<Disclosed> disclosed_by(const agreement::Plan& plan, const evidence::Entry& entry);
/// The files whose links came with the entry's records, and so can reach anybody. Nothing if there were none.
std::optional<Disclosed> disclosed_by_links(const agreement::Plan& plan, const evidence::Entry& entry);

}  // namespace holdfast::ledger
