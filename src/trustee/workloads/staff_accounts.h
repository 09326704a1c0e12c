// The server's side of administrators' rights: the accounts that tickets name, and the mirror's reports on them.
#pragma once

#include <boost/json/fwd.hpp>
#include <chrono>
#include <map>
#include <mutex>

#include "protocol/mirror.h"
#include "trustee/trustee.h"
#include "trustee/workloads/rights_decision.h"

namespace holdfast::trustee {

/// Thread-safe. Its functions block, except for `id_of` and `add_json`.
class StaffAccounts {
 public:
  explicit StaffAccounts(Trustee::Impl& self) : self_(self) {}

  /// Looks up the account that a ticket is about to name, and keeps the way back from its pseudonym to its id.
  /// Errors: not_found "ticket.account.unknown"; invalid "ticket.account"; those of the store.
  Result<Pseudonym> prepare_ticket(const agreement::Workload& workload, const std::string& id);
  /// Empty unless a waiting or open ticket names the account.
  std::string id_of(const Pseudonym& account) const;
  /// Both texts are JSON (reportRights in docs/openapi.yaml).
  Result<protocol::RightsDemand> take_report(const std::string& party, const protocol::RightsReport& report);
  /// Logs that the reports have stopped, and forgets the accounts of ended tickets.
  void watch();
  /// The last report, for the trustee's status.
  void add_json(boost::json::object& mirror) const;

 private:
  using Steady = std::chrono::steady_clock;
  struct Account {
    std::string id, blob;
    Steady::time_point named_at{};
  };

  Result<void> load_accounts();
  Result<std::optional<Pseudonym>> pseudonym_of(const std::string& id) const;
  Result<RightsObservation> observe(const protocol::RightsReport& report) const;
  Result<void> forget_unused();

  Trustee::Impl& self_;
  std::mutex working_;  ///< guards the next four members, and every change of the others
  bool has_loaded_ = false;
  RightsMemory memory_;
  std::string round_;  ///< names the last response
  UnixMillis round_at_ = 0;

  mutable std::mutex mutex_;  ///< guards the rest, and is never held during I/O
  std::map<Pseudonym, Account> accounts_;
  std::optional<RightsObservation> last_;
  std::string failing_;
  Steady::time_point heard_at_ = Steady::now();
};

bool has_running_instance(const ledger::Ledger& ledger, const std::string& workload);

}  // namespace holdfast::trustee
