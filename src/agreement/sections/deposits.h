#pragma once

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::agreement {

/// refused "collection.party".
inline Result<void> require_depositor(const Plan& plan, const Collection& collection, PartyIndex party) {
  if (collection.has_depositor(party)) return {};
  return fail(Code::refused, "collection.party", collection.name,
              "the agreement does not name " + plan.parties[party].name +
                  " in this collection's 'from', so it may not deposit");
}

}  // namespace holdfast::agreement
