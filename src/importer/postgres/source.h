#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "importer/postgres/connection.h"
#include "importer/postgres/copy_line.h"

namespace holdfast::importer::postgres {

struct SourceOptions {
  std::string url;
  std::string table;  ///< as in SQL; used if there is no query
  std::string query;
  RowSecurity row_security = RowSecurity::refuse;
};

/// The types whose text forms the import tells apart.
enum class TypeKind : std::uint8_t {
  string,
  padded_string,
  integer,
  numeric,
  floating,
  money,
  boolean,
  date,
  timestamp,
  timestamptz,
  interval,
  bytea,
  json,
  array,
  large_object,  ///< oid, the type of a large object's number
  large_object_array,
  other,
};

struct SourceColumn {
  std::string name;
  std::string sql;  ///< how an expression refers to it
  std::string type_name;
  TypeKind kind = TypeKind::other;
  std::string printed_sql{};  ///< gives a date, a timestamp or bytes as Styles::fixed prints them; otherwise `sql`
  bool has_casts = true;      ///< false if the database lacks PostgreSQL's casts and to_json
};

/// The names and types of a statement's columns. Their `sql` is left to the caller.
Result<std::vector<SourceColumn>> describe_columns(Connection& connection, const std::string& select);

/// What large_object_sql gives for a number that names no large object.
inline constexpr std::string_view kNoLargeObject = "none";
/// Selects the start of the large object whose number is `column`, in hexadecimal digits. It reads one byte more than
/// a value may have.
std::string large_object_sql(const std::string& column);

/// True if a table was rewritten after the snapshot began, so that the snapshot may lack its rows.
inline bool is_rewritten(const Error& error) { return error.slug == "cli.postgres.rewritten"; }

/// A table, view or query in one snapshot.
class Source {
 public:
  /// Errors: those of Connection; not_found "cli.postgres.table".
  static Result<Source> open(const SourceOptions& options);

  const std::vector<SourceColumn>& columns() const { return columns_; }
  /// For messages, such as "public.customer of postgres://db/shop". It omits a query's text.
  const std::string& display() const { return display_; }
  /// Names the same rows on a later run, also through another URL, role or replica.
  const std::string& identity() const { return identity_; }

  /// This and read() fail with unavailable "cli.postgres.rewritten".
  Result<std::uint64_t> count();
  /// `ctid` is as in RowProblem. Returns false to stop.
  using OnRow = std::function<bool(std::span<const Cell> cells, std::uint64_t ctid)>;
  /// Streams the value of each expression for every row. Other columns never leave the database. Call it once.
  Result<void> read(const std::vector<std::string>& expressions, const OnRow& take);
  /// True if each of these numbers names a large object.
  Result<bool> are_large_objects(const std::vector<std::string>& numbers);

 private:
  explicit Source(Connection connection) : connection_(std::move(connection)) {}
  Result<void> find_table(const std::string& name);
  Result<void> lock_table();
  Result<void> describe();
  Result<void> identify();
  Result<void> check_not_rewritten();

  Connection connection_;
  std::string from_;  ///< the FROM clause
  std::string display_, identity_;
  std::vector<SourceColumn> columns_;
  bool has_ctid_ = false;
  Styles styles_ = Styles::of_role;
};

}  // namespace holdfast::importer::postgres
