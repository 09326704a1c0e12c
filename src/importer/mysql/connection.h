#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "importer/mysql/url.h"
#include "importer/postgres/source.h"

struct st_mysql;

namespace holdfast::importer::mysql {

using postgres::Cell;
using postgres::Row;

/// A session of MySQL or MariaDB that behaves like one of PostgreSQL: it is in UTC and UTF-8, double quotes enclose a
/// name, || joins texts, and a warning about a value is an error. Bytes arrive as \x and hexadecimal digits. The
/// session's collation is binary, so CAST(x AS CHAR) compares and groups exactly.
/// No error contains the password or a row's value. Not thread-safe.
///
/// Errors of every statement: unavailable "cli.mysql.lost"; refused "cli.mysql.denied"; not_found "cli.mysql.table";
/// invalid "cli.mysql.query", "cli.mysql.value".
class Connection {
 public:
  /// The password comes from the URL, its password-file, the group [client] of ~/.my.cnf, or MYSQL_PWD.
  /// Errors: those of parse_url; unauthenticated "cli.mysql.login"; unavailable "cli.mysql.connect"; invalid
  /// "cli.mysql.version".
  static Result<Connection> open(const std::string& url);

  /// The URL without its password.
  const std::string& display() const { return display_; }
  std::string database() const { return database_; }
  bool is_mariadb() const { return is_mariadb_; }
  /// The session's. It compares bytes, including trailing spaces.
  std::string_view collation() const { return is_mariadb_ ? "utf8mb4_nopad_bin" : "utf8mb4_0900_bin"; }
  bool is_in_transaction() const;
  /// Begins a read-only transaction, in which all statements see the same data in InnoDB's tables.
  Result<void> begin_snapshot();

  /// Runs one statement with $1, $2, … replaced by `parameters`. The whole result is held in memory.
  Result<std::vector<Row>> query(const std::string& sql, const std::vector<std::string>& parameters = {});
  /// Streams the rows of such a statement. It holds back up to 32 MiB of them, because a warning comes only after the
  /// last, and because a slow reader of MyISAM blocks the app.
  Result<void> stream(const std::string& sql, const std::vector<std::string>& parameters,
                      const std::function<Result<void>(std::span<Cell>)>& take);
  /// As query(), for a statement whose warnings do not matter.
  Result<std::vector<Row>> query_leniently(const std::string& sql, const std::vector<std::string>& parameters = {});
  /// The columns that one statement would return. The server checks its names and privileges, but does not run it.
  Result<std::vector<postgres::SourceColumn>> describe(const std::string& sql);

  /// Turns this into a reader of the binary log, from its present end. Returns true if events end in a checksum.
  Result<bool> follow_binary_log();
  /// The next event, which is valid until the next call. A heartbeat arrives several times a second.
  Result<std::string_view> receive_event();

 private:
  using Handle = std::unique_ptr<st_mysql, void (*)(st_mysql*)>;
  enum class Warnings : std::uint8_t { fail, ignore };
  Connection(Handle handle, const Url& url)
      : handle_(std::move(handle)), display_(url.display()), database_(url.database) {}
  Result<void> set_up_session();
  Result<void> run(const std::string& sql, const std::vector<std::string>& parameters, Warnings warnings,
                   const std::function<Result<void>(std::span<Cell>)>& take);
  Result<std::vector<Row>> collect(const std::string& sql, const std::vector<std::string>& parameters,
                                   Warnings warnings);
  Result<void> check_warnings();
  std::unexpected<Error> last_error() const;

  Handle handle_;
  std::string display_, database_;
  bool is_mariadb_ = false;
};

}  // namespace holdfast::importer::mysql
