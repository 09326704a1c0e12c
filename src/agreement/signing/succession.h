// Versions that replace the trustee or the log's key.
#pragma once

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::agreement {

struct Node;

/// True if both versions name a log key, and the keys differ. Only the holder of the new key can adopt `next`.
bool changes_log_key(const Plan& before, const Plan& next);
/// True if `next` has a new log key, and a trustee with another signing key.
bool is_succession(const Plan& before, const Plan& next);
/// True if `next` is a succession, or gives the role of trustee to a party of another name.
bool replaces_trustee(const Plan& before, const Plan& next);
/// The gap that `next` declares, unless it only repeats the previous version's.
std::optional<Gap> new_gap(const Plan& before, const Plan& next);

/// For Plan::section_digests. It leaves out what a succession may change: the version, the log's key, the gap, the
/// witnesses, the escrow, and the trustee's entry and name.
std::vector<std::pair<std::string, Hash>> digest_sections(const Node& root, std::string_view trustee);
/// The names of the sections that differ in anything else.
std::vector<std::string> changed_sections(const Plan& before, const Plan& next);

/// Checks a version that is adopted while no server runs, so that nothing checks the stored records against it.
/// invalid "agreement.offline.collections".
Result<void> check_offline_adoption(const Plan& before, const Plan& next);
/// Checks that `next` is a succession, and is signed as `before` requires. Errors: invalid "agreement.succession.none";
/// those of check_quorum and check_offline_adoption.
Result<void> check_succession(const Plan& before, const Plan& next, const Note& note);

/// Reads only what decides who signs: the head, the parties, the log's key, the gap and `changes`. It needs no rule
/// packs. The result suits the functions here and check_quorum, and must never be put in force.
Result<PlanPtr> compile_signing_terms(std::string_view document);

}  // namespace holdfast::agreement
