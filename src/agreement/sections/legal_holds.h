// Records that outlast an erasure on a legal basis (`legal-hold`), and the flows that read them.
#pragma once

#include <string>

#include "agreement/plan.h"

namespace holdfast::agreement {

class Terms;
struct Node;

/// "kept for up to 180 days after an erasure, for legal claims: …".
std::string describe(const LegalHold& hold);

void read_legal_hold(const Node& node, Collection& collection, Findings& findings);
/// Reads a flow's `legal-hold`. The rest of the flow must have been read.
void read_hold_access(const Terms& terms, const Plan& plan, Flow& flow, Findings& findings);

}  // namespace holdfast::agreement
