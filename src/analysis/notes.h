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

/// What flows show of references that a later version dropped. Nothing for a first version.
std::optional<std::string> dropped_reference_note(const agreement::Plan& plan);

/// Set if some shares of the escrow reach those asked about, but too few to open a backup.
std::optional<std::string> share_note(const Asked& asked, const agreement::Plan& plan);

/// What those asked about have without a flow: their own deposits, and custody of the vault.
std::vector<std::string> holder_notes(const Asked& asked, const agreement::Plan& plan);

/// Which parties receive uncategorised record keys, uncategorised subject ids and exact deposit times.
std::vector<std::string> receiver_notes(const Asked& asked, const Reach& reach);

/// What corrected checks object to in an adopted agreement, and a draft's blanks: a sentence each.
std::vector<std::string> objection_notes(const agreement::Plan& plan);

/// True if what `channel` carries can come to those whom the question is about. False for a channel to anybody.
bool reaches_asked(const Asked& asked, const Reach& reach, const agreement::Channel& channel);
/// True if the channel also carries stored fields that a later version dropped. One document does not show which.
bool carries_earlier_fields(const agreement::Plan& plan, const agreement::Channel& channel);

/// The sentence, after a space, on what the public log shows of the category that was asked about; or nothing.
std::string log_caveat(const Asked& asked, const agreement::Plan& plan);

/// The sentences that qualify a No, each after a space. Empty only if the No holds for every channel.
std::string caveats_of(const Asked& asked, const Reach& reach);

/// The sentences, each after a space, on links to files of the category that was asked about; or nothing.
std::string links_of(const Asked& asked, const Reach& reach);

/// The sentence, after a space, that says where a No rests on the operator's word about a workload; or nothing.
std::string reliance_of(const Asked& asked, const Reach& reach);

/// The `operated-by` terms on which a No rests: those of the other parties that receive what was asked about.
std::vector<std::string> operation_notes(const Asked& asked, const Reach& reach);

}  // namespace holdfast::analysis
