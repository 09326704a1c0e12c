// Turns what a gateway has blocked into lines for the agreement.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agreement/plan.h"

namespace holdfast::workload {

/// The terms that would allow an attempt "tcp HOST:PORT", with placeholders for the party and the use. Empty for
/// other attempts.
std::string destination_terms(std::string_view attempt);

/// What an attempt's first word means, for a reader who is no programmer.
std::string_view explain_attempt(std::string_view attempt);

struct BlockedAdvice {
  std::string term{};  ///< where `line` belongs, such as "workloads.site.destinations"
  std::string line{};  ///< empty if no line would help
  std::string note{};
};

/// Also takes "origin SCHEME://AUTHORITY at PORT". Nothing if the developer need not hear of it, for example because
/// `workload` allows it by now.
std::optional<BlockedAdvice> advise_on_blocked(std::string_view attempt, const agreement::Workload& workload);

}  // namespace holdfast::workload
