#include "workload/databases/server_inventory.h"

#include <fmt/format.h>

#include <sstream>
#include <utility>

#include "base/plain.h"

namespace holdfast::workload {

/// Each line has a letter, a number and a name.
std::optional<ListedServer> parse_listed_server(std::string_view engine, std::string_view printed) {
  ListedServer out{{std::string(engine), ""}};
  std::string database;
  std::uint64_t oid = 0;
  std::istringstream lines{std::string(printed)};
  char kind = 0;
  std::string name;
  for (std::uint64_t number = 0; lines >> kind >> number && lines.get() == ' ' && std::getline(lines, name);) {
    name = to_plain(name);
    if (kind == 'E') return out;
    if (kind == 'S') out.server.identity = name;
    if (kind == 'C') out.server.closed.insert(name);
    if (kind == 'V') out.visible_tables = number;
    if (kind == 'D') {
      out.server.tables[database = name];
      oid = number;
    }
    if (kind != 'T') continue;
    if (oid != 0) out.used.push_back(std::to_string(std::exchange(oid, 0)));
    out.server.tables[database][name] += number;  // Two names can become the same when they are made printable.
  }
  return {};
}

std::string find_missing_table(const Tables& wanted, const Tables& found) {
  for (const auto& [database, tables] : wanted) {
    if (!found.contains(database)) return database;
    for (const auto& each : tables) {
      if (!found.at(database).contains(each.first)) return database + ": " + each.first;
    }
  }
  return {};
}

std::string find_other_count(const Tables& dumped, const Tables& restored) {
  for (const auto& [database, tables] : common_tables(dumped, restored)) {
    for (const auto& [table, rows] : tables) {
      if (const std::uint64_t found = restored.at(database).at(table); found != rows)
        return fmt::format("{}: {} has {} rows, but its dump has {}", database, table, found, rows);
    }
  }
  return {};
}

Tables common_tables(const Tables& before, const Tables& after) {
  Tables out;
  for (const auto& [database, tables] : before) {
    const auto later = after.find(database);
    if (later == after.end()) continue;
    std::erase_if(out[database] = tables, [&later](const auto& each) { return !later->second.contains(each.first); });
  }
  return out;
}

}  // namespace holdfast::workload
