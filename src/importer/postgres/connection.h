#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "importer/postgres/copy_line.h"
#include "importer/postgres/url.h"

struct pg_conn;
struct pg_result;

namespace holdfast::importer::postgres {

/// The values of one row as text. NULL has no value.
using Row = std::vector<std::optional<std::string>>;

struct ResultColumn {
  std::string name;
  std::uint32_t type = 0;  ///< the OID in pg_type; for a domain, that of its base type
};

/// `name` in double quotes, for use in SQL.
std::string quote_identifier(std::string_view name);

/// What happens when a row-level security policy applies to a query.
enum class RowSecurity : std::uint8_t { refuse, apply };

/// The session's time zone, and its styles for dates, intervals and bytes. They decide how values are printed, and also
/// what an expression such as `born::date` computes.
enum class Styles : std::uint8_t {
  fixed,    ///< UTC, ISO 8601 and hexadecimal bytes
  of_role,  ///< as in psql
};

/// A connection to PostgreSQL in UTF-8. No error contains the password or a row's value. Not thread-safe.
///
/// Errors of every statement: unavailable "cli.postgres.lost"; refused "cli.postgres.denied",
/// "cli.postgres.row_security"; invalid "cli.postgres.query", "cli.postgres.value".
class Connection {
 public:
  /// libpq supplies what the URL omits, as it does for psql: from PGPASSWORD and its other variables, ~/.pgpass and
  /// service files. Errors: those of parse_url; unauthenticated "cli.postgres.login"; unavailable
  /// "cli.postgres.connect".
  static Result<Connection> open(const std::string& url, const Parameters& further = {});

  /// The URL without its password.
  const std::string& display() const { return display_; }
  std::string database() const;
  bool is_in_transaction() const;
  /// True if a proxy or a pooler has accepted the connection in the server's place.
  Result<bool> is_proxied();

  /// Begins a read-only transaction in which all statements see the same data. Floats keep all their digits.
  Result<void> begin_snapshot(RowSecurity row_security = RowSecurity::refuse, Styles styles = Styles::fixed);

  /// Runs one statement with $1, $2, … bound to `parameters`. The whole result is held in memory.
  Result<std::vector<Row>> query(const std::string& sql, const std::vector<std::string>& parameters = {});
  /// Streams the rows of such a statement. After an error of `take`, the connection cannot be used again.
  Result<void> stream(const std::string& sql, const std::vector<std::string>& parameters,
                      const std::function<Result<void>(std::span<Cell>)>& take);
  /// Runs several statements, or a replication command, and returns the last result. Never pass a user's SQL.
  Result<std::vector<Row>> run_script(const std::string& sql);
  /// The columns that one statement would return. It is not run.
  Result<std::vector<ResultColumn>> describe(const std::string& sql);
  /// Streams the rows of `select` in COPY's text format, each without its line feed. `take` may overwrite the bytes.
  /// If it returns false, the connection cannot be used again.
  Result<void> copy(const std::string& select, const std::function<bool(char* line, std::size_t size)>& take);

  /// After START_REPLICATION, these exchange the payloads of CopyData messages. `out` is empty if none came in time.
  Result<void> receive(std::string& out, int timeout_ms);
  Result<void> send(std::string_view payload);

 private:
  using Handle = std::unique_ptr<pg_conn, void (*)(pg_conn*)>;
  using Response = std::unique_ptr<pg_result, void (*)(pg_result*)>;
  Connection(Handle handle, std::string display) : handle_(std::move(handle)), display_(std::move(display)) {}
  /// Takes ownership of `result`.
  Result<Response> checked(pg_result* result) const;
  Result<Response> execute(const std::string& sql, const std::vector<std::string>& parameters);

  Handle handle_;
  std::string display_;
};

}  // namespace holdfast::importer::postgres
