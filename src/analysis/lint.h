#pragma once

#include <vector>

#include "agreement/syntax/findings.h"
#include "analysis/reach.h"

namespace holdfast::analysis {

/// What is allowed but most likely not meant (`holdfast agreement check --strict`): flows that give nothing or nothing
/// that another does not give, limits and prohibitions that never bind, fields that are kept and never used, parties
/// that take no part, sharing in a circle, sets of quasi-identifiers and privacy budgets that come together. Sorted by
/// line. Slugs: analysis.flow.empty, analysis.flow.repeated, analysis.limit.idle, analysis.prohibition.idle,
/// analysis.field.unused, analysis.devices.untold, analysis.party.idle, analysis.party.circle, analysis.joint,
/// analysis.budgets, analysis.key.uncategorised.
std::vector<agreement::Finding> lint(const Reach& reach);

/// What `holdfast agreement check` says of a valid agreement without changing its exit code: the public log's leak, and
/// uncategorised record keys that go to another party than their depositor.
std::vector<std::string> check_notes(const agreement::Plan& plan);

}  // namespace holdfast::analysis
