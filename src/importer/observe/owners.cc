#include "importer/observe/owners.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "importer/draft/nouns.h"
#include "importer/observe/links.h"

namespace holdfast::importer::observe {
namespace {

struct OwnerChoice {
  std::size_t table = 0;
  std::vector<ForeignKey> keys;  ///< of one column, and several if it is polymorphic
  std::size_t distance = 0;
  /// The greater, the better.
  std::tuple<bool, bool, bool, std::ptrdiff_t, draft::Relation, bool, std::ptrdiff_t> rank;
};

class OwnerChooser {
 public:
  OwnerChooser(Source& source, const Activity& activity, std::size_t people)
      : source_(source), activity_(activity), distances_{{people, 0}} {}

  /// Places the table with the best link to those that are placed. Returns false if there is none.
  bool place_next() {
    std::vector<OwnerChoice> choices;
    for (std::size_t at = 0; at < source_.tables.size(); ++at) {
      for (const ForeignKey& key : source_.tables[at].foreign_keys) {
        if (key.seen != draft::Seen::owning || distances_.contains(at) == distances_.contains(key.target)) continue;
        if (!source_.tables[at].unusable.empty() || !source_.tables[key.target].unusable.empty()) continue;
        if (distances_.contains(key.target)) {
          if (!is_made_for_other(at, key)) choices.push_back(forwards(at, key));
        } else if (is_only_holder(at, key)) {
          choices.push_back(backwards(at, key));
        }
      }
    }
    if (choices.empty()) return false;
    const OwnerChoice& best = *std::ranges::max_element(choices, {}, &OwnerChoice::rank);
    source_.tables[best.table].seen_owners = best.keys;
    distances_[best.table] = best.distance;
    return true;
  }

 private:
  /// A notification or a membership is the named user's, although the other account caused it.
  bool is_made_for_other(std::size_t at, const ForeignKey& key) const {
    const SourceTable& table = source_.tables[at];
    const auto name_of = [&table](const ForeignKey& each) { return table.columns[each.columns.back()].name; };
    if (source_.tables[key.target].is_of_people && draft::relation_of(name_of(key)) != draft::Relation::incidental)
      return false;
    return std::ranges::any_of(table.foreign_keys, [&](const ForeignKey& other) {
      return names_other_in_all(source_, other, activity_[at]) &&
             draft::names_table(draft::linked_words(name_of(other)), source_.tables[other.target].name);
    });
  }

  OwnerChoice forwards(std::size_t at, const ForeignKey& key) const {
    const SourceTable& table = source_.tables[at];
    OwnerChoice out{at, {}, 0, {}};
    for (const ForeignKey& each : table.foreign_keys) {
      if (each.columns != key.columns || each.seen != draft::Seen::owning || !distances_.contains(each.target))
        continue;
      out.keys.push_back(each);
      out.distance = std::max(out.distance, distances_.at(each.target) + 1);
    }
    const std::ptrdiff_t covered = std::ranges::count_if(activity_[at].made, [&out](const MadeRow& row) {
      return std::ranges::any_of(out.keys, [&row](const ForeignKey& each) { return uses(each, row.versions.back()); });
    });
    // Names decide only among links that the test cannot tell apart, such as an author and a last editor.
    const draft::Relation relation = draft::relation_of(table.columns[key.columns.back()].name);
    out.rank = {true,
                relation != draft::Relation::incidental,
                covered == std::ssize(activity_[at].made),
                -static_cast<std::ptrdiff_t>(out.distance),
                relation,
                table.all_required(key.columns),
                covered};
    return out;
  }

  /// An actor's account is the same person. It is placed first, so that a link to it counts as a direct one.
  OwnerChoice backwards(std::size_t at, const ForeignKey& key) const {
    const SourceTable &holder = source_.tables[at], &held = source_.tables[key.target];
    const std::string noun = draft::table_noun(held.name);
    const bool is_person = holder.is_of_people && holder.is_unique(key.columns) &&
                           (draft::person_noun(noun) == draft::PersonNoun::person || draft::is_identity_noun(noun)) &&
                           std::ranges::none_of(held.foreign_keys, [at](const ForeignKey& back) {
                             return back.target == at && back.seen == draft::Seen::owning;
                           });
    if (is_person) return {key.target, {key.reversed(at)}, 0, {true, true, true, 0, {}, true, 0}};
    return {key.target, {key.reversed(at)}, distances_.at(at) + 1, {}};
  }

  /// True if each target seems to be part of one row, as a post's text is. A tag in a join table is not.
  bool is_only_holder(std::size_t at, const ForeignKey& key) const {
    const SourceTable& table = source_.tables[at];
    if (key.kind) return false;
    if (table.is_unique(key.columns)) return true;
    const auto has_column = [&key](const Columns& some) { return std::ranges::count(some, key.columns.back()) > 0; };
    if (table.primary_key.size() != 1 || std::ranges::any_of(table.unique_keys, has_column)) return false;
    std::set<Row> targets;
    for (const Row& row : activity_[at].earlier) targets.insert(cells_of(row, key.columns));
    return std::ranges::all_of(activity_[at].made, [&](const MadeRow& row) {
      return !uses(key, row.versions.back()) || targets.insert(cells_of(row.versions.back(), key.columns)).second;
    });
  }

  Source& source_;
  const Activity& activity_;
  std::map<std::size_t, std::size_t> distances_;  ///< of the placed tables from the people
};

}  // namespace

bool names_other_in_all(const Source& source, const ForeignKey& key, const TableActivity& rows) {
  return key.seen == draft::Seen::mention && source.tables[key.target].is_of_people &&
         std::ranges::all_of(rows.made, [&key](const MadeRow& row) { return uses(key, row.versions.back()); });
}

void choose_owners(Source& source, const Activity& activity, std::size_t people) {
  OwnerChooser chooser(source, activity, people);
  while (chooser.place_next()) {
  }
}

}  // namespace holdfast::importer::observe
