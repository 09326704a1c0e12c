// A party's legal name and contact, which pages and exports show to people.
#pragma once

#include "agreement/plan.h"
#include "agreement/syntax/findings.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {

/// Reads the optional terms `legal-name` and `contact`. Each is one line without control or bidirectional characters.
void read_identity(const Terms& terms, Party& party, Findings& findings);

}  // namespace holdfast::agreement
