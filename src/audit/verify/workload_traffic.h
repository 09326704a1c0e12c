// What the entries of a log say about the connections of confined workloads. `verify` and the report both count with
// it.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "ledger/ledger.h"

namespace holdfast::verify {

/// The totals of one destination, published port or reader of logs, under one version of the agreement.
struct EndpointTraffic {
  std::string workload, name;
  std::uint32_t agreement = 0;
  bool is_port = false;
  bool is_staff_port = false;
  bool is_logs = false;      ///< reads of the output under tickets, which `connections` and `sent` then count
  bool is_declared = false;  ///< false: the agreement has no such endpoint for this party, which is a violation
  std::string to;            ///< a party; empty for a port to subjects or staff, or if no entry names one
  std::string address, use;
  agreement::ByteLimit limit;

  bool is_withheld = false;  ///< an entry lacks its private part, so the byte counts are not known
  std::uint64_t connections = 0, reserved = 0, returned = 0, sent = 0, received = 0;
  std::uint64_t highest = 0;  ///< the most that was reserved, and not yet returned, in one window of the limit
  UnixMillis first = 0, last = 0;

  /// Each outbound connection has a public entry. The connections of a port are counted in private parts.
  bool knows_connections() const { return !is_withheld || !is_port; }
  bool is_to_no_party() const { return is_port && to.empty(); }
  /// `to`, or "subjects" or "staff".
  std::string audience() const { return !is_to_no_party() ? to : is_staff_port ? "staff" : "subjects"; }
  bool is_destination() const { return !is_port && !is_logs; }
  std::string_view kind() const { return is_logs ? "logs" : is_port ? "port" : "destination"; }
};

/// Figures that are not known are null.
boost::json::object traffic_json(const EndpointTraffic& traffic);

class TrafficCounter {
 public:
  /// A forged log can name any number of destinations.
  static constexpr std::size_t kEndpointsMax = 16'384;

  /// True for the entries that `add` counts: connections, reservations, totals, and reads under a ticket.
  static bool counts(const evidence::Entry& entry);
  /// Counts the entry, whether it is valid or not, and returns its row. Nothing if the table is full.
  /// Precondition: counts(entry).
  std::optional<std::size_t> add(const evidence::Entry& entry, const ledger::Ledger& before);
  /// In order of first use.
  const std::vector<EndpointTraffic>& rows() const { return rows_; }

 private:
  using Key = std::tuple<std::uint32_t, std::string, std::string, std::string>;  // version, workload, name, party
  std::map<Key, std::size_t> places_;
  std::vector<EndpointTraffic> rows_;
};

/// Adds without overflow. The result still fits into a JSON number.
void add_saturating(std::uint64_t& total, std::uint64_t more);
/// A text from an entry that may be forged, as one plain line of bounded length.
std::string bounded_text(std::string_view text);

}  // namespace holdfast::verify
