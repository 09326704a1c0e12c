// The witnesses remember how long the log was, which a restored disk does not.
#pragma once

#include "trustee/trustee.h"

namespace holdfast::trustee {

/// Waits until the witnesses' quorum has cosigned the log as it is, if the agreement demands that. Errors: corrupt
/// "evidence.rollback"; invalid "witness.unconfigured"; unavailable "server.stopping".
Result<void> check_rollback(Trustee::Impl& self);
/// Gives the witnesses a moment to see the last entries before the server stops.
void show_last_entries(Trustee::Impl& self);
evidence::LineageSource lineage_source(Trustee::Impl& self);

}  // namespace holdfast::trustee
