#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// The document `text`, of which `plan` was made, as its next version, in which `party` has `key` and nothing else is
/// changed. Errors: invalid "agreement.key.replace".
Result<std::string> with_new_key(const Plan& plan, std::string_view text, PartyIndex party, const VerifierKey& key);

/// A version that replaces one party's key, and who signs it without that party.
struct LostKey {
  PartyIndex party = 0;
  Quorum quorum;
};
/// Set if `text`, of which `proposed` was made, is what with_new_key makes of the agreement in force, and that one lets
/// at least two others sign it.
std::optional<LostKey> lost_key(const Plan& in_force, const Plan& proposed, std::string_view text);
/// Who signs when `party` cannot; nothing if the agreement does not provide for that.
std::optional<Quorum> quorum_without(const Plan& plan, PartyIndex party);

}  // namespace holdfast::agreement
