// `until`: the last day of an agreement, and of a flow.
#include <algorithm>

#include "agreement/syntax/terms.h"

namespace holdfast::agreement {

UnixMillis Until::ends() const {
  return (UnixMillis{day} + 1) * std::chrono::milliseconds(std::chrono::days(1)).count();
}

std::string Until::text() const { return date_from_days(day); }

std::optional<Until> Plan::until_of(const Flow& flow) const {
  if (flow.shows_own_data() || !until) return flow.until;
  return flow.until ? std::min(*flow.until, *until) : until;
}

std::optional<Until> read_until(const Node& node, Draft& draft) {
  const std::string* text = text_of(node, "a date such as 2027-12-31", draft.findings);
  if (!text) return std::nullopt;
  const auto day = days_from_date(*text);
  if (day && *day >= 0) return Until{*day};
  add_expected("agreement.until.malformed", node, "the last day on which data may be released, in UTC, such as 2027-12-31",
               draft.findings);
  return std::nullopt;
}

}  // namespace holdfast::agreement
