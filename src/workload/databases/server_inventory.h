// What a database server has, and whether a dump or a restored server has the same.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace holdfast::workload {

/// A number for each table, by database. The names are the workload's choice, made printable.
using Tables = std::map<std::string, std::map<std::string, std::uint64_t>>;

struct ServerInventory {
  std::string engine;    ///< "postgresql" or "mysql"
  std::string identity;  ///< PostgreSQL's system identifier
  /// The number is a table's rows if they were counted. Otherwise it changes when the table is rewritten.
  Tables tables{};
  std::set<std::string> closed{};  ///< databases that refuse connections
};

/// "DATABASE" or "DATABASE: TABLE" for the first one of `wanted` that `found` lacks. Empty if there is none.
std::string find_missing_table(const Tables& wanted, const Tables& found);
/// Describes the first table of both whose numbers differ. Empty if there is none.
std::string find_other_count(const Tables& dumped, const Tables& restored);
/// The databases and tables that are in both, with the numbers of `before`.
Tables common_tables(const Tables& before, const Tables& after);

}  // namespace holdfast::workload
