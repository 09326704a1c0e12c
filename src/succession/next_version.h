#pragma once

#include "agreement/plan.h"

namespace holdfast::succession {

struct NewTrustee {
  std::string name, country;
  VerifierKey key, log_key;
};

/// The text of `in_force` with the next version number and this trustee. Comments and layout stay. The trustee's entry
/// is written afresh, because its owners and contact are not the successor's. The caller checks the result.
std::string draft_next_version(const agreement::Plan& in_force, const std::string& text, const NewTrustee& trustee);

}  // namespace holdfast::succession
