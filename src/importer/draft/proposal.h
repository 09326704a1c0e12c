// Turns tables into the collections of an agreement.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "importer/draft/categories.h"
#include "importer/draft/ownership.h"
#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// A field that the mapping can assert for 'mail-sign-in'.
inline constexpr std::string_view kAssertedMark = "address_verified";

struct ProposedField {
  std::string name;
  std::size_t column = 0;
  FieldType type = FieldType::text;
  Category category;
  Path person{};  ///< of a reference: how to reach the person
  agreement::OnErasure on_erasure = agreement::OnErasure::blank;
  bool is_lookup = false;  ///< people can be found by it

  bool is_reference() const { return type == FieldType::subject; }
};

struct ProposedKey {
  std::string name;
  Columns columns;  ///< empty: the whole row
  Category category;
  bool is_hashed = false;
};

struct ProposedCollection {
  std::string name;
  Owned rows;
  std::string reason{};
  std::optional<ProposedKey> key{};
  std::vector<ProposedField> fields{};
  /// People whom a record references get only the reference in their export.
  bool hides_from_referenced = true;
  std::string where{};                   ///< SQL on `t`, if the table's rows are divided among several collections
  bool is_divided = false;               ///< by the keys of a table of keys and values
  std::vector<std::string> file_keys{};  ///< of a table of keys and values: those among its rows that name uploads
  bool has_revisions = false;            ///< it has the revisions of the person's rows
  std::string sign_in_address{};         ///< the field of 'mail-sign-in'
  bool asserts_verified = false;         ///< it has the field kAssertedMark

  /// True if it lists people and has their e-mail addresses, but no field says which of these are verified.
  bool lacks_verified_mark() const;
};

/// The labels of all tables.
struct Coverage {
  std::vector<std::string> mapped, possibly_personal;
  std::vector<std::string> unrelated;     ///< as far as names and sampled values show
  std::vector<std::string> not_examined;  ///< such as views, and tables that --exclude names
};

struct Proposal {
  std::vector<PersonTable> people;
  Category id_category;
  std::vector<ProposedCollection> collections;  ///< those of the tables of people come first
  std::vector<Remark> unsure;                   ///< columns that have the category "user"
  std::vector<Remark> doubts;                   ///< other guesses, the most harmful first
  std::vector<Remark> left_out;                 ///< tables and columns
  std::vector<Owned> owned{};                   ///< including tables for which the agreement has no room
  Coverage coverage{};
};

/// `source` has its keys (keys.h). invalid "cli.draft.people" if no table leads to a person,
/// if the table of people is uncertain, or if --people or --owner cannot be followed.
Result<Proposal> propose(const Source& source);

}  // namespace holdfast::importer::draft
