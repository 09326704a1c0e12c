#pragma once

#include <string>

#include "storage/store.h"
#include "trustee/read/disclosure.h"
#include "trustee/read/pages.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

struct Prepared;

/// What a cursor of SubjectsWanted begins with where those are wanted whose values keep an agreement from being
/// adopted: the last that was refused for that (agreement.type.held).
inline constexpr std::string_view kUnfitCursor = "unfit ";

/// Keeps the signed agreement that was refused, so that list_unfit can go by it; without a text, none.
Result<void> keep_refused(storage::Store& store, const std::string& text);

/// As Reads::list_subjects, of those alone, and with "restricted": how many more there are whose data is restricted.
/// Only by an agreement that was signed as adoption wants it: which values fit a draft of one's own making would tell
/// them. Without a refused agreement it lists those whose values break the `find-by` in force. not_found
/// "agreement.unfit.none". Blocks.
Result<Prepared> list_unfit(Trustee::Impl& self, const Caller& caller, const SubjectsWanted& wanted);

}  // namespace holdfast::trustee
