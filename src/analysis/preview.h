// The consequences of an agreement, for a party that is about to sign it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "analysis/compare.h"
#include "analysis/ways.h"

namespace holdfast::analysis {

/// Every way to a party outside the home region, directly or through others, and every way that is open to anybody.
std::vector<Way> ways_abroad(const agreement::PlanPtr& plan);
/// A sentence for each of those ways, and for what else can get abroad. Never empty.
std::vector<std::string> describe_abroad(const agreement::PlanPtr& plan);

/// "'views', for 400 days, from app-us: video, watched (user.behavior), …".
std::string describe_stored(const agreement::Plan& plan, const agreement::Collection& collection);

struct PreviewSection {
  std::string_view kind;           ///< "stored", "recipients", "abroad", "destroyed" or "waivers"
  std::string_view title;          ///< in English
  std::vector<std::string> lines;  ///< empty: there is nothing of this kind
};

/// All five sections, for the whole of `next`. `changes` are those since the version in force, if one is known.
std::vector<PreviewSection> preview(const Reach& next, const std::vector<Change>& changes);

}  // namespace holdfast::analysis
