// Asks the database, and not the mirror's state, which rows name a person or a file.
#pragma once

#include <set>

#include "mirror/residue/residue.h"
#include "mirror/source/engine.h"
#include "mirror/state/traces.h"

namespace holdfast::mirror {

struct RowsOfPerson {
  /// Their row in a table of people.
  enum class Account : std::uint8_t { none, deleted, filtered, live };
  Account account = Account::none;
  const CollectionMapping* people = nullptr;  ///< that has it
  /// By table: the rows that their erasure must remove.
  std::map<std::string, std::int64_t> counts;
  /// By table: the rows that stay by design.
  std::map<std::string, std::int64_t> kept;
  /// A table with rows that have their id, but are outside `where`. They may be another kind of owner's.
  std::string filtered_table;
  /// Other people's rows that may stay, but still have their id.
  std::vector<ResidueMatch> references;

  bool is_deleted() const { return account <= Account::deleted; }
};

/// Rows by their ids in the state: the primary key, or if polled the subject and key.
struct RowIds {
  const CollectionMapping* mapped = nullptr;
  bool is_polled = false;
  std::vector<std::string> ids;
};
/// Splits them at kListBytesMax. No part is empty.
std::vector<RowIds> in_parts(std::span<const RowIds> all);

/// Why a file must stay. The later reason is the stronger.
enum class Claim : std::uint8_t {
  none,
  of_nobody,  ///< a row names it that belongs to no known person
  needed,     ///< by another person's row, or by a row that may stay
};
struct Claims {
  std::map<std::string, Claim> paths, prefixes;  ///< a prefix has no final separator
};

struct PathsOfPerson {
  std::string subject;
  std::set<std::string> paths;
};

/// It borrows its members. Errors: those of Connection and from_sql.
struct LiveRows {
  Connection& database;
  const Mapping& mapping;
  const Catalogue& catalogue;
  const agreement::Plan* plan;  ///< without it, references and legal holds are unknown

  /// Reads all tables in one snapshot, unless the connection is in a transaction already.
  Result<std::vector<RowsOfPerson>> rows_of(const std::vector<std::string>& subjects, bool only_people = false) const;
  Result<std::vector<RowIds>> joined_rows_of(const std::string& subject) const;
  /// Their rows outside the tables of people.
  Result<std::vector<RowIds>> row_ids_of(const std::string& subject) const;
  Result<void> add_orphans(const RowIds& rows, RowsOfPerson& out) const;
  Result<std::vector<KnownFile>> files_of(const std::string& subject) const;
  /// The same for several people in one read. A bad value fails only its own person.
  std::vector<Result<std::vector<KnownFile>>> files_of_each(std::span<const std::string> subjects) const;
  Result<Identifiers> identifiers_of(const std::string& subject) const;
  SearchScope search_scope() const;
  /// True if the agreement has a user name for these people.
  bool has_user_names(const CollectionMapping& people) const;
  /// For each person, the claims on their files and those files' folders, other than by the rows that this person's
  /// erasure must remove. It reads each table once.
  Result<std::vector<Claims>> claims_on(const std::string& store, std::span<const PathsOfPerson> people) const;
};

}  // namespace holdfast::mirror
