// What needs a party's attention, according to the ledger and a clock.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "ledger/ledger.h"

namespace holdfast::findings {

enum class Severity : std::uint8_t { info, warning, critical };
std::string_view to_string(Severity severity);

/// A finding contains no pseudonym, and no text that a workload chose.
struct Finding {
  std::string kind;  ///< stable, such as "emergency.open"
  std::string id;    ///< the same while one occurrence lasts, and different for the next
  Severity severity = Severity::info;
  std::string text;                             ///< one plain sentence
  std::vector<std::string> parties{};           ///< who should act
  std::vector<std::uint64_t> entries{};         ///< ascending; of many, the first and the last
  UnixMillis since = 0;                         ///< when it happened, or when the deadline passed
  std::string reported_by{};                    ///< "gateway", "mirror" or "trustee", if it is only their report
  std::map<std::string, std::string> values{};  ///< the facts in `text`, for translations and scripts
};

inline constexpr UnixMillis kRecentMs = std::chrono::milliseconds(std::chrono::weeks(1)).count();

/// The conditions that hold at `now` and the recent events, with the most severe first. Events are recent for a week,
/// or from `events_since` on if it is set.
std::vector<Finding> list(const ledger::Ledger& ledger, UnixMillis now, std::optional<UnixMillis> events_since = {});

/// The same, without anything from the log's private parts that `party` may not get.
std::vector<Finding> list_for(std::string_view party, const ledger::Ledger& ledger, UnixMillis now);
/// True if list_for leaves out some kinds. It depends only on the agreement.
bool is_partial_for(std::string_view party, const agreement::Plan& plan);

/// Adds the proposals in `json`, the response to GET /v1/proposals. Anything else adds "unknown.proposals".
void add_proposals(std::vector<Finding>& findings, const agreement::Plan& plan, std::string_view json, UnixMillis now);

/// Adds "snapshot.lost" for each workload whose last good snapshot should still be stored. Only the server knows that.
void add_lost_snapshots(std::vector<Finding>& findings, const ledger::Ledger& ledger, UnixMillis now,
                        const std::function<bool(std::uint64_t snapshot)>& is_missing);

/// An HTTPS port whose app answers mostly with errors. Only the server knows of it, from the gateway.
struct FailingPort {
  std::string workload, port, machine;
  UnixMillis since = 0;
};
/// Adds "workload.degraded" for each.
void add_failing_ports(std::vector<Finding>& findings, const agreement::Plan& plan, std::span<const FailingPort> ports);

/// Marks a finding as over, so that it asks nobody to act.
void resolve(Finding& finding);

boost::json::array to_json(std::span<const Finding> findings);

}  // namespace holdfast::findings
