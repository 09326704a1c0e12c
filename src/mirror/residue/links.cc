#include "mirror/residue/links.h"

#include <algorithm>

#include "importer/draft/nouns.h"

namespace holdfast::mirror {

LinkKind link_kind(const LinkColumn& column, const std::string& person_table,
                   const std::map<std::string, bool>& people_tables) {
  namespace draft = importer::draft;
  if (column.target == person_table) return LinkKind::certain;
  if (!column.target.empty()) {
    // No foreign key leads to a view, so this may be the table behind it.
    const bool is_view = people_tables.contains(person_table) && people_tables.at(person_table);
    const bool leads_to_people = draft::person_noun(draft::table_noun(column.target)) != draft::PersonNoun::none;
    return is_view && leads_to_people && !people_tables.contains(column.target) ? LinkKind::possible : LinkKind::none;
  }
  if (column.has_uuids && !column.is_primary_key) return LinkKind::certain;
  const draft::Words words = draft::linked_words(column.name);
  const auto is_named = [&](const std::string& table) {
    return !words.empty() && draft::is_same_noun(words.back(), draft::table_noun(table));
  };
  if (is_named(person_table)) {
    // A "gitlab_user_id" is another system's, unlike an "as_user" or a "target_user_id".
    const bool is_own =
        words.size() == 1 || words.front().size() <= 3 || draft::relation_of(column.name) != draft::Relation::unknown;
    return is_own ? LinkKind::certain : LinkKind::possible;
  }
  // The key may be that of the table behind a view, which keeps an anonymised account.
  if (column.has_uuids) return LinkKind::possible;
  if (std::ranges::any_of(people_tables, [&](const auto& each) { return is_named(each.first); }) ||
      (column.is_primary_key && is_named(column.table)))
    return LinkKind::none;
  return draft::may_link_to_person(column.name) ? LinkKind::possible : LinkKind::none;
}

bool holds_user_names(const std::string& column) {
  namespace draft = importer::draft;
  return draft::may_link_to_person(column) ||
         draft::any_listed(draft::split_words(column), "user username login nick nickname author sender");
}

bool names_user_name(const std::string& column) {
  const std::string name = importer::draft::joined(importer::draft::split_words(column));
  return name.ends_with("username") || importer::draft::is_listed(name, "login userlogin nick nickname screenname");
}

bool names_id(const std::string& column) { return importer::draft::identified_by(column).has_value(); }

bool lists_personas(const std::string& table) {
  return importer::draft::is_identity_noun(importer::draft::table_noun(table));
}

static std::string stem_of(const std::string& noun) {
  return noun.contains('?') ? "" : std::string(importer::draft::noun_stem(noun));
}

std::string linked_stem(const std::string& column) {
  const importer::draft::Words words = importer::draft::linked_words(column);
  return words.empty() ? "" : stem_of(words.back());
}

std::string table_stem(const std::string& table) { return stem_of(importer::draft::table_noun(table)); }

}  // namespace holdfast::mirror
