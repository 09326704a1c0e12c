// The protections that each new version must have or waive. An agreement that lacks such a decision still compiles,
// because one that is in force keeps its meaning.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/agreement.h"

namespace holdfast::agreement {

inline constexpr std::array kWaivable{Waiver::Of::auditors,     Waiver::Of::staff,        Waiver::Of::isolated,
                                      Waiver::Of::erase_within, Waiver::Of::newest_rules, Waiver::Of::rehearsal};

/// The word in `waivers`: "auditors", "staff", "isolated", "erase-within", "newest-rules" or "rehearsal".
std::string_view to_string(Waiver::Of of);

/// Everything in `plan` that lacks the protection `of`, as waivers without a reason. Each adopted pack counts for
/// `newest_rules`, because the document does not show which packs exist. Only a waiver removes `rehearsal`, so each
/// workload that has it counts.
std::vector<Waiver> list_unprotected(const Plan& plan, Waiver::Of of);

/// Null unless the parties have waived it.
const Waiver* find_waiver(const Plan& plan, Waiver::Of of, std::string_view target = {});

/// What follows from the missing protection, as a clause for people.
std::string consequence_of(const Waiver& waiver);
/// The protection, its consequence and the parties' reason, on one line.
std::string describe(const Waiver& waiver);

/// A finding for each blank, and for each protection that is neither there nor waived, sorted by line. `packs` shows
/// whether an adopted pack is superseded; without it, none is.
std::vector<Finding> list_undecided(const Plan& plan, const PackReader& packs = {});

/// Refuses a version that leaves something undecided. `in_force` is null for the first version. A version that only
/// replaces a lost key or the trustee cannot add terms, so only its blanks count. One that is adopted offline, as each
/// with a new log key is, cannot change the collections, so their references do not count.
/// Errors: invalid "agreement.undecided".
Result<void> check_decided(const Plan* in_force, const Plan& next, std::string_view text, const PackReader& packs,
                           bool is_offline = false);

}  // namespace holdfast::agreement
