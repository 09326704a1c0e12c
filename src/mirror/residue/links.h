// Decides whether a column that the mapping does not follow may hold a person's id.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace holdfast::mirror {

enum class LinkKind : std::uint8_t {
  none,
  possible,  ///< as "author_id", whose small numbers may be those of another table
  certain,   ///< a foreign key or the name says that it holds ids of the person's table
};

/// Tables are named with their schema.
struct LinkColumn {
  std::string table, name;
  std::string target;  ///< of its foreign key; empty if it has none
  bool is_primary_key = false;
  bool has_uuids = false;  ///< it can hold the searched ids, and those are UUIDs, so a match is no coincidence
};

/// `people_tables` says of each whether it is a view.
LinkKind link_kind(const LinkColumn& column, const std::string& person_table,
                   const std::map<std::string, bool>& people_tables);

/// True for a column such as "username" or "author", in which a single word is probably a name.
bool holds_user_names(const std::string& column);

/// True for a column of a table of people that is named like their user name.
bool names_user_name(const std::string& column);
/// True for a name such as "entity_id". A text column with another name is not taken for a link.
bool names_id(const std::string& column);
/// True for a table such as "actors", whose rows stand for people even if the mapping lacks it.
bool lists_personas(const std::string& table);
/// These are equal for a column such as "post_id" and a table such as "posts". An empty one fits nothing.
std::string linked_stem(const std::string& column);
std::string table_stem(const std::string& table);

}  // namespace holdfast::mirror
