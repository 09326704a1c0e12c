// Adds numbers to the fields of a record.
#pragma once

#include "agreement/plan.h"
#include "base/result.h"
#include "vault/records/record.h"

namespace holdfast::trustee {

/// invalid "record.increment" unless `amounts` has at least one field, and only integers, decimals and floats.
Result<void> check_increment(const agreement::Collection& collection, const vault::Record& amounts);
/// A field without a value counts as 0. conflict "record.overflow" if a sum does not fit its type.
Result<void> increment(const agreement::Collection& collection, const vault::Record& amounts, vault::Record& record);

}  // namespace holdfast::trustee
