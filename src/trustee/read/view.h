#pragma once

#include <optional>

#include "agreement/plan.h"
#include "base/result.h"
#include "trustee/read/partial_view.h"
#include "vault/records/record.h"

namespace holdfast::trustee {

/// How whoever reads a collection's record by this flow has seen it; nothing when every field that is declared leaves
/// in the clear. It goes by the agreement and never by the record: else it would tell which fields have a value.
std::optional<PartialView> view_of(const agreement::Plan& plan, const agreement::Flow& flow,
                                   const agreement::GivenCollection& given);

/// May whoever has seen `held` by `view` replace it? Not when a field has a value that the view does not show as it is:
/// a record that is written from what was read drops it, or puts a token or a year in its place.
/// Errors: conflict "record.unseen", which names the fields that the view does not show so.
Result<void> check_seen(const agreement::Plan& plan, agreement::CollectionIndex collection, const PartialView& view,
                        const vault::Record& held);

}  // namespace holdfast::trustee
