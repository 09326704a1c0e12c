// How people's data can get abroad without a log entry that says so. The report, the digest, exports and the
// console use this rule.
#pragma once

#include <array>
#include <map>
#include <set>
#include <string>

#include "agreement/plan.h"

namespace holdfast::analysis {

/// These channels carry no stored values of a person. A new kind counts as one that does.
inline constexpr auto kLesserChannels = std::to_array<std::string_view>(
    {"aggregate", "count", "audit", "change-feed", "choices", "flow-errors", "listing", "missing-parent", "notices",
     "parent-status", "receipts", "references", "request-results", "workload-status"});

/// True if the app's administrators can sign in on a public port, from any country and without a ticket.
bool has_uncounted_administrators(const agreement::Workload& workload);

/// What any of some versions of an agreement allows.
struct Exposure {
  using Names = std::set<std::string>;

  Names custodians;  ///< a sentence for each trustee abroad
  Names standing;    ///< a sentence for each way by which anybody's values can get abroad at any time
  Names lesser;      ///< likewise for statistics, and for facts such as whether a person is known
  /// The foreign countries of `custodians` and `standing`, by party and channel.
  std::map<std::pair<std::string, std::string_view>, Names> standing_countries;
  std::map<std::string, Names> onward;  ///< by party, the further foreign countries that its data can reach
  Names linking_flows;                  ///< their links to files work in any country
  Names release_countries;              ///< the foreign countries that a logged release can reach
  /// The workloads whose administrators could read data without a ticket, each with the last version that let them.
  std::map<std::string, std::uint32_t> administered;

  Names waivers;  ///< a sentence for each

  void add(const agreement::Plan& plan);
};

}  // namespace holdfast::analysis
