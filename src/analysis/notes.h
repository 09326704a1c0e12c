// What the channels carry besides Reach::sources: uncategorised data, a sole depositor's own data and the public log.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "analysis/asked.h"
#include "analysis/reach.h"

namespace holdfast::analysis {

/// How the public log links a person's entries. Nothing if the first version of the agreement names auditors.
std::optional<std::string> log_note(const agreement::Plan& plan);

/// What corrected checks object to in an adopted agreement: a sentence each.
std::vector<std::string> objection_notes(const agreement::Plan& plan);

/// The notes of every answer: who receives uncategorised keys and ids and exact deposit times, the public log's leak,
/// and objections.
std::vector<std::string> standing_notes(const Reach& reach);

/// The sentences that qualify a No, each after a space. Empty only if the No holds for every channel.
std::string caveats_of(const Asked& asked, const Reach& reach);

/// The sentences, each after a space, on links to files of the category that was asked about; or nothing.
std::string links_of(const Asked& asked, const Reach& reach);

/// The sentence, after a space, that says where a No rests on the operator's word about a workload; or nothing.
std::string reliance_of(const Asked& asked, const Reach& reach);

/// The `operated-by` terms on which a No rests: those of the other parties that receive what was asked about.
std::vector<std::string> operation_notes(const Asked& asked, const Reach& reach);

}  // namespace holdfast::analysis
