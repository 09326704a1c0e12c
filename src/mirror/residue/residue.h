// Searches the app's database for people's distinctive values and names, and for their ids in unmapped links.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "mirror/residue/residue_matcher.h"
#include "mirror/source/mapping.h"

namespace holdfast::mirror {

struct ResidueMatch {
  std::string table;  ///< with its schema, quoted where SQL needs it; for a partition, its root
  std::string column;
  std::int64_t rows = 0;
};

struct SearchedPerson {
  Identifiers identifiers;
  std::string table;  ///< that lists them; empty if it is unknown
  std::string id;     ///< as that table has it
  enum class Account : std::uint8_t { gone, anonymised, living } account = Account::gone;
};

/// What the mapping already explains.
struct SearchScope {
  std::map<std::string, bool> people_tables;                     ///< true for a view
  std::set<std::pair<std::string, std::string>> followed_links;  ///< by table and column
  std::set<std::string> mapped_tables{};
  /// The table to whose key a join leads from a column. It counts as that column's foreign key.
  std::map<std::pair<std::string, std::string>, std::string> joined_tables{};
};

struct Residue {
  struct OfPerson {
    std::vector<ResidueMatch> matches;
    std::vector<ResidueMatch> possible;  ///< each may be an ordinary word, or somebody else's name or id
  };
  std::vector<OfPerson> people;
  std::vector<std::string> unsearched;  ///< "table" or "table.column": what the role cannot read, and foreign tables
  /// Unmapped rows with text that name a deleted row of a mapped table. Nothing says whose that row was.
  std::vector<ResidueMatch> orphans{};
};

/// Makes one throttled, read-only pass on its own connections. Values and names never reach the database, and those
/// that cannot be searched for are ignored. `progress` gets the number of rows read so far. Errors: those of
/// connect_to_source; unavailable if a table stays locked for about ten seconds.
Result<Residue> search_residue(const Mapping& mapping, const SearchScope& scope,
                               const std::vector<SearchedPerson>& people,
                               const std::function<void(std::uint64_t rows)>& progress = {});

}  // namespace holdfast::mirror
