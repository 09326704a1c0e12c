// Follows SQL dumps as they pass, in constant memory apart from the names of their tables.
#pragma once

#include <functional>

#include "base/bytes.h"
#include "base/hash.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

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
  /// If `adapted` is set, it gets the dump with a search path for loading, but without rest().
  void add(ByteView bytes, Bytes* adapted = nullptr);
  const Bytes& rest() const { return lines_.rest(); }
  /// The rows of each table, which is named SCHEMA.TABLE. It lacks none that has a COPY statement.
  const Tables& tables() const { return tables_; }
  /// The same without the partitions whose rows are distributed again when they are loaded.
  Tables counted_tables() const;

 private:
  /// Returns true if the search path is to be set after this line.
  bool take_statement(ByteView line);

  LineSplitter lines_;
  Tables tables_;
  std::set<std::pair<std::string, std::string>> redistributed_;
  std::string database_, table_;  ///< `table_` is set from its comment until its rows end.
  std::uint64_t* rows_ = nullptr;
  bool lacks_search_path_ = false;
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
  /// Of everything but the comments, which have the time of the dump. Call it once.
  Hash digest() { return digest_.add(lines_.rest()).finish(); }

 private:
  LineSplitter lines_;
  Sha256 digest_;
  std::set<std::string> tables_;
  std::uint64_t headers_ = 0;
  bool has_begun_ = false, is_comment_ = false;
};

}  // namespace holdfast::workload
