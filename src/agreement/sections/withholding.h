// What exports leave out (`withhold` of a collection).
#pragma once

#include <string>
#include <string_view>

#include "agreement/plan.h"

namespace holdfast::agreement {

struct Node;

/// `role` is how a record names the person who exports: "subject", or the name of a reference.
bool applies_to(const Withholding& withholding, std::string_view role);
/// `name` is a field, the key's name or "subject".
bool is_withheld(const Collection& collection, std::string_view name, std::string_view role);
/// "reporter, text withheld from the exports of the person in accused: …".
std::string describe(const Withholding& withholding);

void read_withholdings(const Node& node, Collection& collection, Findings& findings);

}  // namespace holdfast::agreement
