#include "ledger/subjects/outcome.h"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::ledger {

Result<Outcome> parse_outcome(std::string_view word) {
  const auto* const found = std::ranges::find(kOutcomeWords, word);
  if (found != kOutcomeWords.end()) return static_cast<Outcome>(found - kOutcomeWords.begin());
  return fail(Code::invalid, "notice.outcome", "outcome",
              fmt::format("the outcome must be one of: {}", fmt::join(kOutcomeWords, ", ")));
}

std::string OutcomeCounts::text() const {
  std::string out;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] > 0) out += fmt::format("{}{} {}", out.empty() ? "" : ", ", counts[i], kOutcomeWords[i]);
  }
  std::ranges::replace(out, '-', ' ');
  return out;
}

std::string_view outcome_caveat() {
  return "An outcome is the mirroring party's own claim, which the trustee cannot check. Searched: the app's database, "
         "for details such as e-mail addresses, and since Holdfast 0.7 for user names and ids. Not searched: free "
         "text, compressed or hashed data, unmapped files "
         "(such as git history), the database's own files, caches, logs, CDNs and backups.";
}

}  // namespace holdfast::ledger
