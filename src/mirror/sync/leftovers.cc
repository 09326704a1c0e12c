#include "mirror/sync/leftovers.h"

#include <fmt/format.h>

#include "base/plain.h"

namespace holdfast::mirror {

void note_row_without_person(State& state, const RowSource& source, const SourceRow& row) {
  constexpr const char* kHasEnded =
      "SELECT 1 FROM tombstones WHERE hash = ? AND NOT EXISTS (SELECT 1 FROM checks WHERE subject = ?)";
  const bool may_stay = !row.is_live || row.is_anonymised || source.collection().legal_hold ||
                        source.mapping().after_erasure == AfterErasure::kept;
  const bool is_leftover = !may_stay && !state.value(kHasEnded, {state.hash(row.subject), row.subject}).is_null;
  state.run(is_leftover ? "INSERT OR IGNORE INTO leftovers VALUES (?, ?)"
                        : "DELETE FROM leftovers WHERE collection = ? AND row = ?",
            {source.tag(), row.id});
}

std::vector<std::string> find_leftovers(State& state, const Mapping& mapping) {
  std::vector<std::string> out;
  state.run(R"(
    DELETE FROM leftovers AS l WHERE NOT EXISTS (
      SELECT 1 FROM rows r WHERE r.collection = l.collection AND r.row = l.row AND r.subject IS NULL))");
  for (const auto& group : state.rows("SELECT collection, count(*) FROM leftovers GROUP BY collection")) {
    for (const CollectionMapping& mapped : mapping.collections) {
      if (agreement::tag_of(mapped.name) != group[0].number) continue;
      out.push_back(to_plain(fmt::format(
          "{} has {} under the ids of erased people, whose erasures have ended. The mirror deletes nothing there, "
          "because an id may have gone to somebody else. Delete the rows whose {} names no account",
          mapped.table, counted(static_cast<std::uint64_t>(group[1].number), "row", "rows"), mapped.subject)));
    }
  }
  return out;
}

}  // namespace holdfast::mirror
