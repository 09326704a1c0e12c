// The steps and the reports of `agreement new --observe`.
#pragma once

#include <boost/json/object.hpp>

#include "dev/dev_observation.h"
#include "importer/observe/trial_result.h"

namespace holdfast::cli {

/// Tells the user what to do in the app, and waits for a line on standard input after each step.
/// Errors: those of Observation; invalid "cli.draft.answer" if the input ends.
Result<dev::Observation> lead_observation(const std::string& dir, const std::string& url,
                                          const std::vector<std::string>& schemas, bool has_input);

void print_observed(const importer::draft::Source& source, const importer::observe::TrialResult& trial,
                    const dev::Observation& observation);
boost::json::object observed_as_json(const importer::draft::Source& source,
                                     const importer::observe::TrialResult& trial);

}  // namespace holdfast::cli
