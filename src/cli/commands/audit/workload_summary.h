#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "audit/verify/verify.h"
#include "audit/verify/workload_traffic.h"

namespace holdfast::cli {

/// Counts what the log says about workloads. It sees only the entries that this run of `verify` checks.
class WorkloadSummary final : public verify::Listener {
 public:
  void on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) override;
  void on_end(const ledger::Ledger& ledger) override;

  /// True if the log has nothing about workloads, in this run or an earlier one.
  bool empty() const { return !has_workloads_ && origins_.empty(); }
  boost::json::object to_json() const;
  /// Prints nothing if empty().
  void print() const;

 private:
  void note_origins(const ledger::Ledger& ledger);
  void print_staff() const;
  std::uint64_t rights(std::string_view result) const;

  std::set<std::tuple<std::string, std::string, std::string>> origins_;  ///< workload, origin and party
  verify::TrafficCounter traffic_;
  std::uint64_t blocked_attempts_ = 0, blocked_entries_ = 0, not_listed_ = 0, checks_ = 0, failed_checks_ = 0;
  std::uint64_t accesses_ = 0;
  std::map<std::string, std::uint64_t, std::less<>> rights_;  ///< valid workload.rights entries, by result
  std::set<std::string> uncounted_;  ///< workloads of the agreement in force whose administrators need no ticket
  bool has_staff_ = false;
  bool has_workloads_ = false, are_attempts_withheld_ = false;
};

}  // namespace holdfast::cli
