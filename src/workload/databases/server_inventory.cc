#include "workload/databases/server_inventory.h"

#include <fmt/format.h>

namespace holdfast::workload {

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
