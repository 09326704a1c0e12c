// What the name of a table, or of a column that names a person, usually means.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "importer/draft/words.h"

namespace holdfast::importer::draft {

/// The words of a table's name without numbers and filler such as "tbl" and "export".
Words table_words(std::string_view table);
/// The last of them: user for "auth_user".
std::string table_noun(std::string_view table);
/// True if `words` name this table: "user" and "auth_user" both name auth_user.
bool names_table(const Words& words, std::string_view table);

enum class PersonNoun : std::uint8_t {
  none,
  possible,  ///< "account", "member": it may also be an organisation, or something that a person has
  staff,     ///< people who work on other people's rows
  person,
};
PersonNoun person_noun(std::string_view word);
/// True for a thing that a person acts through, such as an account or a persona.
bool is_identity_noun(std::string_view word);
/// True for the words of "email_verified_at".
bool names_confirmed_address(const Words& words);

/// How the person in a column relates to the row.
enum class Relation : std::uint8_t {
  incidental,  ///< "approved_by": the row is not theirs
  addressee,   ///< "recipient_id"
  unknown,
  creator,  ///< "created_by": an author, or only a clerk
  owner,    ///< "author_id"
};
Relation relation_of(std::string_view column);
/// True for names such as "sender_id" and "updated_by", which hold a person's id whatever the table is called.
bool names_person_by_role(std::string_view column);
/// True for those, and for names such as "customer_id".
bool may_name_person(std::string_view column);
/// True for those, and for "sender" and "user_name". Only values can show whether these hold ids.
bool hints_at_person(std::string_view column);
/// The words with which a column may name a row of a table: "as", "user" for "as_user" and for "as_user_id". Empty for
/// a count, and for another system's id.
Words linked_words(std::string_view column);
/// True if hints_at_person is, and for such a name after a prefix, as in "post_author" and "lastupdatedby".
bool may_link_to_person(std::string_view column);

/// What a table's rows are about.
struct Topic {
  std::string_view category;  ///< empty if the name does not tell
  std::string_view what;      ///< "purchases"
  bool is_shared = false;     ///< a second person in a row knows the row, as the recipient of a message does
};
Topic topic_of(std::string_view table);

}  // namespace holdfast::importer::draft
