// The app's database, whichever engine it has.
#pragma once

#include <variant>

#include "importer/mysql/connection.h"
#include "importer/postgres/connection.h"

namespace holdfast::importer::sql {

using postgres::Cell;
using postgres::Row;

enum class Engine : std::uint8_t {
  postgres,
  mysql,  ///< also MariaDB
};

/// Nothing if `text` is no URL of a database.
std::optional<Engine> engine_of_url(std::string_view text);

/// What a URL names. A part that it omits is empty.
struct Address {
  Engine engine = Engine::postgres;
  std::string user, host, port, database;
};
/// Errors: those of the engine's parse_url.
Result<Address> parse_address(const std::string& url);

/// Both engines take $1 for a parameter, double quotes around a name and || between texts, and give values in
/// PostgreSQL's text forms. A condition gives "t" in one and "1" in the other, so read it with is_true.
class Connection {
 public:
  static Result<Connection> open(const std::string& url);
  explicit Connection(postgres::Connection connection) : connection_(std::move(connection)) {}
  explicit Connection(mysql::Connection connection) : connection_(std::move(connection)) {}

  Engine engine() const { return connection_.index() == 0 ? Engine::postgres : Engine::mysql; }
  /// For code that serves only that engine.
  postgres::Connection& postgres() { return std::get<postgres::Connection>(connection_); }
  mysql::Connection& mysql() { return std::get<mysql::Connection>(connection_); }

  const std::string& display() const;
  std::string database() const;
  bool is_in_transaction() const;
  /// Begins a read-only transaction in which all statements see the same data.
  Result<void> begin_snapshot();
  /// Makes the session refuse every later write.
  Result<void> set_read_only();

  Result<std::vector<Row>> query(const std::string& sql, const std::vector<std::string>& parameters = {});
  /// After an error of `take`, the connection cannot be used again.
  Result<void> stream(const std::string& sql, const std::vector<std::string>& parameters,
                      const std::function<Result<void>(std::span<Cell>)>& take);
  /// The names and types of a statement's columns. Their `sql` is left to the caller.
  Result<std::vector<postgres::SourceColumn>> describe(const std::string& select);

 private:
  std::variant<postgres::Connection, mysql::Connection> connection_;
};

inline bool is_true(std::string_view text) { return text == "t" || text == "1"; }
inline bool is_true(const std::optional<std::string>& text) { return text && is_true(std::string_view(*text)); }

/// The database could not compute, compare or encode a value of some row.
inline bool is_bad_value(const Error& error) {
  return error.slug == "cli.postgres.value" || error.slug == "cli.mysql.value";
}
/// The connection was lost, or a statement waited too long for a lock.
inline bool is_interrupted(const Error& error) {
  return error.slug == "cli.postgres.lost" || error.slug == "cli.mysql.lost";
}
inline bool is_denied(const Error& error) {
  return error.slug == "cli.postgres.denied" || error.slug == "cli.mysql.denied";
}
inline bool is_unreachable(const Error& error) {
  return error.slug == "cli.postgres.connect" || error.slug == "cli.mysql.connect";
}

/// `operand` as a text that compares byte for byte. It must be a column or be in parentheses.
std::string as_text(Engine engine, std::string_view operand);

}  // namespace holdfast::importer::sql
