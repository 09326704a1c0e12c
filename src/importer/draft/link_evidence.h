// The evidence for a link that no foreign key declares: the tables that a name fits, and the ids that values match.
#pragma once

#include <map>

#include "importer/draft/source.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {

bool is_linked(const SourceTable& table, std::size_t at);

/// How many sampled values are ids of the target. None is missing unless all its ids are known.
struct IdMatches {
  std::size_t found = 0, missing = 0;
  std::size_t placeholders = 0;  ///< of the missing: 0 and -1, which many applications store instead of NULL
};

IdMatches match_ids(const SourceColumn& column, const SourceTable& target, std::size_t id);
/// Counts distinct values, and no numbers, because those match by chance.
IdMatches match_text_ids(const SourceColumn& column, const SourceColumn& id);

/// Finds tables by the names that columns give them.
class TableIndex {
 public:
  explicit TableIndex(const Source& source);

  /// The one table that `entity` names. If several do, the one that --people names, or else
  /// the one in `schema` whose whole name it is: "users" rather than "user_exports".
  std::optional<std::size_t> find(const Words& entity, const std::string& schema) const;

 private:
  struct Entry {
    std::size_t table;
    bool is_whole_name;
  };
  const Source& source_;
  std::map<std::string, std::vector<Entry>, std::less<>> entries_;
};

}  // namespace holdfast::importer::draft
