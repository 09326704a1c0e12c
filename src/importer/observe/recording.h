// What an app's database and volumes held while two test accounts took turns.
#pragma once

#include <array>
#include <boost/describe/class.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "importer/draft/source.h"

namespace holdfast::importer::observe {

using sql::Row;

/// A table that is declared unrelated is still searched, and may have the roles.
inline bool is_recorded(const draft::SourceTable& table) { return table.unusable.empty() || table.is_readable; }

struct Account {
  std::string name, address;
};
BOOST_DESCRIBE_STRUCT(Account, (), (name, address))

struct TableRows {
  std::vector<std::string> columns;
  std::vector<Row> rows;
};
BOOST_DESCRIBE_STRUCT(TableRows, (), (columns, rows))

struct State {
  std::map<std::string, TableRows> tables;  ///< by their names in SQL. One that is too large is absent
  std::vector<std::string> files;           ///< sorted, as /volumes/NAME/PATH or http://HOST:PORT/BUCKET/KEY
};
BOOST_DESCRIBE_STRUCT(State, (), (tables, files))

/// A column whose values the database counts up.
struct Counter {
  std::string table, column;
  std::int64_t start = 0;  ///< of its range
};
BOOST_DESCRIBE_STRUCT(Counter, (), (table, column, start))

/// Which account acts before each state after the first.
inline constexpr std::array<std::size_t, 3> kTurns{0, 1, 0};
/// The state after those turns. Before the next and last one, account 0 becomes an administrator.
inline constexpr std::size_t kAfterUse = kTurns.size(), kAfterPromotion = kAfterUse + 1;

struct Recording {
  std::vector<Account> accounts;  ///< two
  std::vector<Counter> counters;
  std::vector<State> states;
};
BOOST_DESCRIBE_STRUCT(Recording, (), (accounts, counters, states))

}  // namespace holdfast::importer::observe
