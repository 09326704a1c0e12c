// Who could administer a confined app and when, and whether the end of those rights is confirmed.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ledger/ledger.h"

namespace holdfast::ledger {

class Tickets;

/// It needs no private part, so a verifier of the public log reaches the same state, apart from `Grant::account`.
class StaffRights {
 public:
  /// A time in which somebody could see everything that a workload holds.
  struct Period {
    std::string workload;
    std::string party;  ///< empty for rights that no ticket gave
    std::vector<std::string> countries{};
    bool is_abroad = false;
    UnixMillis from = 0, until = 0;
  };
  /// An approved ticket. It stays until it has ended and, if it gave rights, the mirror has confirmed their end.
  struct Grant {
    std::uint64_t ticket = 0;
    Period period;
    bool has_rights = false;
    std::optional<Pseudonym> account{};
    UnixMillis confirm_within_ms = 0;
    UnixMillis granted_at = 0;  ///< 0: the mirror has not reported the rights
    bool is_open(UnixMillis now) const { return now < period.until; }
  };
  /// Of a workload that has the term `staff` in the agreement in force.
  struct Control {
    UnixMillis since = 0;          ///< from when on staff have needed tickets; 0 until the mirror's first confirmation
    UnixMillis awaited_since = 0;  ///< an adoption, a restore or a load that the mirror has not checked; or 0
    UnixMillis unticketed_since = 0;  ///< rights without a ticket whose end is not confirmed; or 0
    UnixMillis confirm_within_ms = 0;
  };
  /// Why a workload's ports are closed.
  struct Closure {
    enum class Cause : std::uint8_t { unchecked, ticket, unticketed };
    Cause cause = Cause::unchecked;
    UnixMillis since = 0;
    std::uint64_t ticket = 0;
  };

  bool empty() const { return controls_.empty() && grants_.empty() && periods_.empty(); }
  const Control* control(std::string_view workload) const;  ///< null without the term
  const std::map<std::uint64_t, Grant>& grants() const { return grants_; }
  const Grant* grant(std::uint64_t ticket) const;
  std::optional<Closure> closure(std::string_view workload, UnixMillis now) const;
  /// The whole history up to `now`, oldest first. One party's periods on the same day or on consecutive days (UTC) are
  /// merged, so only their days are exact.
  std::vector<Period> periods(UnixMillis now) const;

  /// `before` is null for the first version.
  void adopt(const agreement::Plan* before, const agreement::Plan& next, UnixMillis at);
  /// The workload's data may have rights that no ticket covers. An empty name stands for every workload.
  void await_check(const agreement::Plan& plan, std::string_view workload, UnixMillis at);
  void open(const Ledger::Ticket& approved, const agreement::Plan& plan, UnixMillis at);
  /// Takes in the tickets that have ended early.
  void follow(const Tickets& tickets, UnixMillis at);
  /// Applies a valid entry.
  void take(const evidence::WorkloadRights& event, UnixMillis at);

  void encode(Bytes& out) const;
  void decode(ByteReader& in);

 private:
  std::map<std::string, Control, std::less<>> controls_;
  std::map<std::uint64_t, Grant> grants_;
  std::vector<Period> periods_;  ///< those that are over
};

}  // namespace holdfast::ledger
