// Decides when HTTPS ports are checked, and which results count.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "audit/watch/check.h"
#include "ledger/findings/renewals.h"
#include "ledger/ledger.h"

namespace holdfast::watch {

struct PortObservation {
  https_check::HostResult result;
  /// False for a first failure. The log and the gateway may have been a moment apart, as after a suspension.
  bool is_confirmed = true;
  bool has_responded = false;  ///< at any time since the watcher's start
};

std::vector<https_check::Port> https_ports(const ledger::Ledger& ledger, UnixMillis now);

class PortChecks {
 public:
  /// Counts a round. A check is due in every sixth, after a change, and while a failure is not confirmed.
  bool is_due(const std::vector<https_check::Port>& ports);
  std::vector<PortObservation> record(const std::vector<https_check::HostResult>& results);
  bool awaits_confirmation() const { return awaits_confirmation_; }
  /// Of the certificates that the last check saw.
  const std::vector<findings::Expiry>& expiries() const { return expiries_; }

 private:
  std::vector<https_check::Port> ports_;
  std::vector<findings::Expiry> expiries_;
  std::set<std::string> failed_, responded_;  ///< by HostResult::id
  unsigned rounds_ = 0;
  bool awaits_confirmation_ = false;
};

}  // namespace holdfast::watch
