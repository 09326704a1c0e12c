// What the rules of this library share.
#pragma once

#include <string>
#include <vector>

#include "ledger/findings/findings.h"
#include "ledger/governance/incidents.h"

namespace holdfast::findings {

using Parties = std::vector<std::string>;
using Values = std::map<std::string, std::string>;
using ledger::Incident;
using Kind = Incident::Kind;

inline constexpr UnixMillis kHourMs = 3'600'000, kDayMs = 24 * kHourMs;

/// How much of the ledger a reader gets. Each level includes those before it.
enum class Access : std::uint8_t {
  public_parts,  ///< the log's leaves, and the counts in GET /v1/orders
  totals,        ///< the use of limits and the number of erasures in progress, as in the status
  private_parts,
};

/// `text` names its values in braces. The id consists of the kind, and the incident's name and start.
Finding make(std::string kind, Severity severity, const Incident& incident, Parties parties, std::string_view text,
             Values values);
void sort(std::vector<Finding>& findings);
std::string joined(const Parties& parties);
inline Incident single(std::string name, ledger::LogPosition position) { return {position, position, std::move(name)}; }

struct Collector {
  const ledger::Ledger& ledger;
  const agreement::Plan& plan;
  UnixMillis now = 0, events_since = 0;
  Access access = Access::private_parts;
  std::vector<Finding> found{};

  /// The reference is valid until the next call.
  Finding& add(std::string kind, Severity severity, const Incident& incident, Parties parties, std::string_view text,
               Values values);
  bool is_recent(UnixMillis at) const { return at >= events_since; }
  /// The open and the recent incidents of a kind.
  std::vector<Incident> incidents(Kind kind) const;
  bool sees(Access level) const { return access >= level && !ledger.is_partial(); }

  Parties trustee() const { return {plan.parties[plan.trustee()].name}; }
  Parties overseers() const;  ///< the trustee, if the agreement has no overseer
  Parties signers(const agreement::Quorum& quorum) const;
};

void collect_governance(Collector& out);  ///< orders, tickets, agreements and releases
void collect_data(Collector& out);        ///< erasures, refusals, limits and workloads
void collect_custody(Collector& out);     ///< escrow, snapshots, trustees and the log
void collect_releases(Collector& out);    ///< workloads' rehearsals, and reads of their code
void collect_staff(Collector& out);       ///< the administrators of confined apps

}  // namespace holdfast::findings
