// The parts of SQL that all queries of a mapped collection share.
#pragma once

#include "agreement/plan.h"
#include "mirror/source/catalogue.h"

namespace holdfast::mirror {

/// A mapping's expression in parentheses.
std::string enclosed(std::string_view sql);
/// The same as a text.
std::string text_sql(const CollectionMapping& mapped, std::string_view sql);
/// True if the expression is just this column of `t`.
bool is_column(std::string_view sql, const Column& column);
/// Ignores the case of letters.
bool has_word(std::string_view sql, std::string_view word);

/// What follows FROM: the table as `t`, and its joins. Errors: invalid "mirror.mapping" if a table is missing.
Result<std::string> from_sql(const Catalogue& catalogue, const CollectionMapping& mapped);
std::string joins_sql(const Catalogue& catalogue, const CollectionMapping& mapped);
/// True unless the row is that of a deleted or anonymised person.
std::string is_kept_sql(const CollectionMapping& mapped);
/// True if the row's content is its subject's: it passes the filter, and is not anonymised.
std::string is_attributed_sql(const CollectionMapping& mapped);

/// True if the row has lost its subject because a joined row is gone, although it still points to that row.
std::string is_orphan_sql(const Catalogue& catalogue, const CollectionMapping& mapped);

/// The values of $1, $2, …
using Parameters = std::vector<std::string>;
/// Returns the value's name in SQL.
std::string add_parameter(Parameters& parameters, std::string_view value);

/// For the ids in one statement. MySQL's max_allowed_packet was 1 MiB by default, and encoding lengthens an id.
inline constexpr std::size_t kListBytesMax = 128U << 10;

/// A condition on the rows, with its parameters.
struct Selection {
  std::string where = "true";
  Parameters parameters{};
  /// If it is set, the rows are read without their fields, and RowSource::convert gives this as the reason.
  std::string failure{};
};

/// `table` is a position in CollectionMapping::tables().
std::string alias_of(const CollectionMapping& mapped, std::size_t table);
std::string key_columns_sql(const Table& table, std::string_view alias);
/// The key's columns of `t`, in the order of its index.
std::string key_order_sql(const Table& table);

/// The expression of each field that has one. A field that the mapping does not name comes from the column of its name.
using FieldExpressions = std::vector<std::pair<const agreement::Field*, std::string>>;
FieldExpressions fields_sql(const Mapping& mapping, const Catalogue& catalogue, const CollectionMapping& mapped,
                            const agreement::Collection& collection);
/// These give a text, or NULL if the row has no such thing of its subject.
std::string location_sql(const CollectionMapping& mapped, const FileMapping& file);
std::vector<std::string> distinctive_sql(const CollectionMapping& mapped, const FieldExpressions& fields);
/// The same for the subject's names. A first and a last name give one text.
struct NameSql {
  std::string sql;
  bool is_user_name = false;
};
std::vector<NameSql> names_sql(const CollectionMapping& mapped, const FieldExpressions& fields);
/// True if a value of the field usually belongs to only one person.
bool has_distinctive_category(const agreement::Field& field);

/// The database could not compute or encode a value of some row.
template <class T>
bool is_bad_value(const Result<T>& read) {
  return !read && importer::sql::is_bad_value(read.error());
}

/// The connection was lost, or a statement waited too long for a lock.
inline bool is_interrupted(const Result<void>& read) { return !read && importer::sql::is_interrupted(read.error()); }

}  // namespace holdfast::mirror
