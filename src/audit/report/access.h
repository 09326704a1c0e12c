#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "audit/report/report.h"

namespace holdfast::report {

/// An entry by which parties signed something that a way was open, or shut, by.
struct AccessGround {
  std::uint64_t entry = 0;
  std::string says;  ///< "agreement us-users version 2", "open flow rescue for 4h: a person is missing"
  std::vector<std::string> signed_by;
  bool operator==(const AccessGround&) const = default;
};

/// One way by which a party gets data, as it stood for a while.
struct AccessWay {
  std::string party;
  std::string flow;   ///< empty: the party passes on people's copies of their own data
  std::string gives;  ///< Flow::gives_json
  std::vector<std::string> countries, shares_with;
  std::string shut;  ///< why nothing could leave; empty: something could
  std::optional<std::uint64_t> ticket;
  std::vector<AccessGround> grounds;
  /// Stands for all open tickets of the flow. Without private parts, a release cannot be assigned to its ticket.
  bool all_tickets = false;
  /// Set if the way is a workload's destination or port. `flow` is then empty, and the span counts connections.
  std::string workload{}, endpoint{};
  bool is_port = false;  ///< its connections are not counted, because only totals are logged
  /// What a flow allows besides `gives`, such as "receives exact counts of visits.by-day by flow 'tally'".
  std::vector<std::string> besides{};
  bool is_sign_in = false;  ///< The party can obtain mailed codes. `flow` is then empty, and nothing is counted.
  std::string origin{};     ///< Set for an origin that the pages of the port `endpoint` may contact.
  bool is_staff = false;    ///< The party's staff administer the workload under a ticket. Nothing is counted.
  /// True for a workload's output under a ticket. The span then counts reads.
  bool is_logs() const { return !workload.empty() && endpoint.empty() && !is_staff; }
  bool operator==(const AccessWay&) const = default;
};

struct AccessSpan {
  AccessWay way;
  UnixMillis from = 0, until = 0;
  std::uint64_t releases = 0;
};

/// Who could learn what a workload holds, other than the parties of its destinations and ports.
struct WorkloadAccess {
  std::set<std::string> subject_ports;  ///< ports to subjects that were open at some time in the period
  std::set<std::string> auditors;
  bool has_uncounted_administrators = false;  ///< at some time in the period
  bool had_unticketed_rights = false;
  bool is_kubernetes = false;  ///< at some time in the period
};

struct Access {
  verify::Report evidence;
  std::string trustee;                              ///< who held the data at the end of the period
  std::vector<AccessSpan> spans;                    ///< by party, flow and time
  std::map<std::string, WorkloadAccess> workloads;  ///< by name; those that were declared in the period
  /// Up to the end of the period, because nothing proves that they deleted their copies.
  std::vector<std::string> other_custodians;  ///< each as holder_text
  std::set<std::string> escrows;  ///< likewise; each as agreement::describe_keyholders
  std::vector<std::string> gaps;  ///< those declared since the start of the period, as gap_text
};

/// Verifies the log, and says who could have had access in `period`, and by whose signatures. A limit that is spent
/// shuts no way here. Behind the newest entry, things are taken to go on as it left them. Errors: those of verify().
Result<Access> find_access(verify::Options options, Period period);

}  // namespace holdfast::report
