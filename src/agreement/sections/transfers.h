// The terms for cross-border transfers: the subjects' home region and a party's safeguard.
#pragma once

#include <string_view>

#include "agreement/syntax/draft.h"

namespace holdfast::agreement {

/// Fills `Plan::home` and `home_name` from `subjects.region`, or from the subjects' country if `region` is null.
void read_home(const Node* region, Draft& draft);
void read_safeguard(const Node& node, Party& party, Findings& findings);
/// The paragraph of a `Party::safeguard`: "Art. 46(2)(c)". Empty for an unknown one.
std::string_view article_of_safeguard(std::string_view safeguard);

}  // namespace holdfast::agreement
