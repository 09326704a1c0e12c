// Follows SQL dumps as they pass, in constant memory apart from the names of their tables.
#pragma once

#include <functional>
#include <string_view>

#include "base/bytes.h"
#include "base/hash.h"
#include "workload/databases/dumped_values.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

/// A dump loads with an empty search path, but an app's function may call another one without naming its schema. The
/// dump itself leaves only the names of pg_catalog unqualified, so that comes first.
inline constexpr std::string_view kSetSearchPath =
    "SELECT pg_catalog.set_config('search_path', concat_ws(', ', 'pg_catalog', nullif(reset_val, ''), 'public', "
    "(SELECT string_agg(quote_ident(nspname), ', ') FROM (SELECT nspname FROM pg_namespace "
    "WHERE nspname !~ '^(pg_|information_schema$)' ORDER BY oid LIMIT 32) schemas)), false) "
    "FROM pg_settings WHERE name = 'search_path';";

/// Passes on whole lines with their line feeds. A line of over 256 KiB comes in parts.
class LineSplitter {
 public:
  using OnPart = std::function<void(ByteView part, bool is_start)>;
  void add(ByteView bytes, const OnPart& on_part);
  /// The last line, if it has no line feed.
  const Bytes& rest() const { return pending_; }

 private:
  Bytes pending_;
  bool is_start_ = true;
};

/// Reads the plain output of pg_dump, by the comment before each of its entries.
class PostgresDumpReader {
 public:
  explicit PostgresDumpReader(bool sums_values = false) : sums_values_(sums_values) {}
  /// If `adapted` is set, it gets the dump with a search path for loading, but without rest().
  void add(ByteView bytes, Bytes* adapted = nullptr);
  const Bytes& rest() const { return lines_.rest(); }
  /// The rows of each table, which is named SCHEMA.TABLE. It lacks none that has a COPY statement.
  const Tables& tables() const { return tables_; }
  /// The same without the partitions whose rows are distributed again when they are loaded.
  Tables counted_tables() const;
  /// The rows of those partitions count for their root.
  const DumpedValues& values() const { return values_; }

 private:
  /// Returns true if the search path is to be set after this line.
  bool take_statement(ByteView line);

  LineSplitter lines_;
  Tables tables_;
  std::set<std::pair<std::string, std::string>> redistributed_;
  std::string database_, table_;  ///< `table_` is set from its comment until its rows end.
  std::uint64_t* rows_ = nullptr;
  DumpedValues values_;
  TableValues* summed_ = nullptr;
  std::string root_, settings_, version_;
  bool sums_values_, lacks_search_path_ = false;
};

/// Reads the output of mysqldump or mariadb-dump.
class MysqlDumpReader {
 public:
  void add(ByteView bytes);
  /// True once it creates something, which it does only after its transaction has begun.
  bool has_begun() const { return has_begun_; }
  /// True if it is the output of several runs, each with a transaction of its own.
  bool is_of_several_runs() const { return headers_ > 1; }
  const std::set<std::string>& tables() const { return tables_; }
  /// True if it rounds a column's values.
  bool has_float() const { return has_float_; }
  /// Of everything but the comments, which have the time of the dump. Call it once.
  Hash digest() { return digest_.add(lines_.rest()).finish(); }

 private:
  LineSplitter lines_;
  Sha256 digest_;
  std::set<std::string> tables_;
  std::uint64_t headers_ = 0;
  bool has_begun_ = false, has_float_ = false, is_comment_ = false;
};

/// Reads the output of the `save` command of mysql_commands.h.
class SavedMysqlReader {
 public:
  /// Counting looks at each byte, and also sums the values.
  explicit SavedMysqlReader(bool counts_rows = false) : counts_rows_(counts_rows) {}
  void add(ByteView bytes);
  const Tables& tables() const { return tables_; }
  /// True if it has tables without transactions that could change while they were dumped.
  bool is_unlocked() const { return is_unlocked_; }
  /// True if the lack of a lock changed its notation. Only another dump without the lock has the same checksums.
  bool has_one_transaction() const { return has_one_transaction_; }
  const DumpedValues& values() const { return values_; }
  /// The tables and views that it omits because the server could not open them.
  const std::set<std::string>& broken() const { return broken_; }

 private:
  void take_statement(ByteView line);
  void choose_table(ByteView line, const char* writer);
  void count_rows(ByteView part);

  LineSplitter lines_;
  Tables tables_;
  DumpedValues values_;
  std::set<std::string> broken_;
  std::string database_, version_;
  std::uint64_t* rows_ = nullptr;  ///< It is set together with `summed_`.
  TableValues* summed_ = nullptr;
  bool has_float_ = false, is_in_row_ = false, has_one_transaction_ = false;
  bool counts_rows_, is_unlocked_ = false, is_in_routine_ = false, is_in_insert_ = false, is_escaped_ = false;
  char quote_ = 0, last_ = 0;  ///< `last_` is the last character outside quotes that is no space.
};

}  // namespace holdfast::workload
