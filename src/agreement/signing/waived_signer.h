#pragma once

#include <optional>
#include <string_view>

#include "agreement/signing/lost_key.h"
#include "agreement/signing/succession.h"

namespace holdfast::agreement {

/// A party whose signature does not count, and the quorum that suffices without it.
using WaivedSigner = LostKey;

/// Set if check_quorum also accepts another quorum than `changes.agreement` for `proposed`, whose document is `text`.
inline std::optional<WaivedSigner> waived_signer(const Plan& in_force, const Plan& proposed, std::string_view text) {
  if (in_force.change_trustee && is_succession(in_force, proposed) && changed_sections(in_force, proposed).empty())
    return WaivedSigner{in_force.trustee(), *in_force.change_trustee};
  return lost_key(in_force, proposed, text);
}

}  // namespace holdfast::agreement
