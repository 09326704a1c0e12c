// Decides what the mirror must grant and revoke, and what the log must say about it. It does no I/O.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ledger/governance/staff_rights.h"

namespace holdfast::trustee {

/// The app's administrators, as the mirror has read them.
struct RightsObservation {
  /// By id. An account has no pseudonym if the vault does not know it, or doubts that the id is still that person's.
  std::map<std::string, std::optional<Pseudonym>> holders;
  /// Set if the list is complete, and was read after this time and after all that the server had demanded by then.
  std::optional<UnixMillis> complete_after;
  bool is_restored = false;  ///< The mirror is from an earlier time, which the log does not show yet.
};

/// What earlier reports have shown. Its loss in a restart can repeat an entry, but keeps no rights.
struct RightsMemory {
  struct Stray {
    std::optional<Pseudonym> account;
    UnixMillis found_at = 0;
  };
  std::map<std::string, std::uint64_t> tickets;  ///< under which each id has held its rights
  std::map<std::string, Stray> strays;           ///< held rights without a ticket since the last confirmation
};

struct RightsDecision {
  std::vector<evidence::WorkloadRights> entries;
  std::set<Pseudonym> grant;
  std::vector<std::string> revoke;
  bool needs_check = false;  ///< The next report must be a fresh one.
  RightsMemory memory;       ///< applies once the entries are logged
};

RightsDecision decide_rights(const agreement::Plan& plan, const ledger::StaffRights& staff,
                             const RightsObservation& seen, RightsMemory memory, UnixMillis now);

}  // namespace holdfast::trustee
