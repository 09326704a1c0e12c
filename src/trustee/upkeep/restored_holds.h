#pragma once

#include "base/result.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// For the first start after a restore. Keys that are newer than the records have legal holds that the records and the
/// log lack. This places those holds again from their copies (vault/lifecycle/hold_copies.h), and reports what they
/// have lost. Call it before the vault gets its schema, because index maintenance removes records whose references do
/// not open.
Result<void> restore_holds(Trustee::Impl& self);

}  // namespace holdfast::trustee
