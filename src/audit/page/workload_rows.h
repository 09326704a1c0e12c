// How `agreement show` describes workloads. Its text, Markdown and HTML share these words.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::page {

/// A destination, a published port, an origin, a reader of logs or a party of staff. A staff port has a row for each
/// such party.
struct EndpointRow {
  std::string kind;  ///< "destination", "port", "staff port", "origin", "logs" or "staff"
  std::string name;
  std::string where;                           ///< "mail.example:587 (smtp)" or "8000, from any address"
  std::optional<agreement::PartyIndex> party;  ///< nothing for a port to subjects
  std::string to;                              ///< the party's name, or "subjects"
  std::string use;                             ///< may be empty for subjects
  std::string limit;
  std::uint32_t line = 0;
  bool is_limited = true;  ///< Otherwise `limit` says that there is none.
};

/// Destinations first, each in the document's order.
std::vector<EndpointRow> endpoint_rows(const agreement::Plan& plan, const agreement::Workload& workload);
/// "runs as site; collects user.name, on the operator's word".
std::string workload_summary(const agreement::Plan& plan, const agreement::Workload& workload);

}  // namespace holdfast::page
