#pragma once

#include "importer/observe/recorder.h"
#include "importer/observe/trial_result.h"

namespace holdfast::importer::observe {

/// Runs the drafted SQL for account 1, and undoes it. It removes no file. Errors: those of the connection.
Result<TrialResult> try_erasure(sql::Connection& connection, const Source& source, const draft::Proposal& proposal,
                                const Recording& recording, const People& people, const Volumes& volumes);

}  // namespace holdfast::importer::observe
