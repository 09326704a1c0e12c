// What a database server has, and whether a dump or a restored server has the same.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace holdfast::workload {

/// A number for each table, by database. The names are the workload's choice, made printable.
using Tables = std::map<std::string, std::map<std::string, std::uint64_t>>;

struct ServerInventory {
  std::string engine;    ///< "postgresql" or "mysql"
  std::string identity;  ///< PostgreSQL's system identifier
  /// The number is a table's rows if they were counted. Otherwise it changes when the table is rewritten.
  Tables tables{};
  /// PostgreSQL's databases that refuse connections, or MySQL's objects that the account could not restore.
  std::set<std::string> closed{};
};

/// What a server's catalogue lists.
struct ListedServer {
  ServerInventory server;
  std::vector<std::string> used{};  ///< the OIDs of PostgreSQL's databases that have tables, without templates
  /// Set if MySQL's account may not see every table. It counts those that have files.
  std::optional<std::uint64_t> visible_tables{};
};
/// Nothing if the output of an inventory's command is malformed or cut short.
std::optional<ListedServer> parse_listed_server(std::string_view engine, std::string_view printed);

/// Statements that must fit a database's schema.
struct SchemaCheck {
  std::string container, database;
  std::vector<std::pair<std::string, std::string>> statements;  ///< each after its name for messages
};

/// "DATABASE" or "DATABASE: TABLE" for the first one of `wanted` that `found` lacks. Empty if there is none.
std::string find_missing_table(const Tables& wanted, const Tables& found);
/// Describes the first table of both whose numbers differ. Empty if there is none.
std::string find_other_count(const Tables& dumped, const Tables& restored);
/// The databases and tables that are in both, with the numbers of `before`.
Tables common_tables(const Tables& before, const Tables& after);

}  // namespace holdfast::workload
