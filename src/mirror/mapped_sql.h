// The parts of SQL that all queries of a mapped collection share.
#pragma once

#include "mirror/catalogue.h"

namespace holdfast::mirror {

/// A mapping's expression in parentheses.
std::string enclosed(std::string_view sql);
/// Ignores the case of letters.
bool has_word(std::string_view sql, std::string_view word);

/// What follows FROM: the table as `t`, and its joins. Errors: invalid "mirror.mapping" if a table is missing.
Result<std::string> from_sql(const Catalogue& catalogue, const CollectionMapping& mapped);
std::string joins_sql(const Catalogue& catalogue, const CollectionMapping& mapped);
/// True unless the row is that of a deleted or anonymised person.
std::string is_kept_sql(const CollectionMapping& mapped);

/// `subject` as a value of the expression `sql`, for a comparison that can use an index. It has no value if the id
/// lacks the prefix or does not fit the expression's type. Call it outside a transaction.
Result<std::optional<std::string>> id_as_value_of(Connection& source, const std::string& from, const std::string& sql,
                                                  const std::string& prefix, const std::string& subject);

/// PostgreSQL could not compute or encode a value of some row.
template <class T>
bool is_bad_value(const Result<T>& read) {
  return !read && read.error().slug == "cli.postgres.value";
}

/// The connection was lost, or a statement waited too long for a lock.
inline bool is_interrupted(const Result<void>& read) { return !read && read.error().slug == "cli.postgres.lost"; }

}  // namespace holdfast::mirror
