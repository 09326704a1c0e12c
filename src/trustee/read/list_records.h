#pragma once

#include "trustee/read/exit.h"
#include "trustee/read/pages.h"

namespace holdfast::trustee {

/// A page of subjects with the key of each record, so that a depositor can find what its source no longer has. The
/// mirror also gets a digest of each value, and restricted people. Errors: those of Reads::list_subjects; refused
/// "caller.mirror" if another party asks about a collection with several depositors.
Result<Prepared> list_records(Trustee::Impl& self, const Caller& caller, const SubjectsWanted& wanted);

}  // namespace holdfast::trustee
