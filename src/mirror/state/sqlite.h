#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "base/result.h"

struct sqlite3;
struct sqlite3_stmt;

namespace holdfast::mirror {

/// An SQLite database of one process. It is always in a transaction.
///
/// After an error, statements do nothing and return nothing until rollback(), and commit() returns that error. Commit
/// before you act on anything that you have read. Statements are cached by their address, so they must be literals.
class Database {
 public:
  using Argument = std::variant<std::monostate, std::int64_t, std::string_view>;
  using Arguments = std::initializer_list<Argument>;
  struct Value {
    std::string text;
    std::int64_t number = 0;
    bool is_null = true;
  };
  using Row = std::vector<Value>;

  /// An empty path opens a temporary file without a name. Errors: unavailable "mirror.state".
  static Result<Database> open(const std::string& path, const char* schema);

  /// Returns how many rows it changed.
  std::int64_t run(const char* sql, Arguments arguments = {});
  std::vector<Row> rows(const char* sql, Arguments arguments = {});
  /// The first column of each row.
  std::vector<std::string> texts(const char* sql, Arguments arguments = {});
  /// The first column of the first row; null without a row.
  Value value(const char* sql, Arguments arguments = {});

  Result<void> commit();
  void rollback();
  /// Commits, and empties the write-ahead log, which still has the deleted rows.
  Result<void> purge();
  /// Commits, and writes the content to a new file, without any deleted rows.
  Result<void> copy_to(const std::string& path);

 private:
  Result<void> execute(const char* script);
  void note_failure();

  std::string path_, failure_;
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> handle_{nullptr, nullptr};
  std::unordered_map<const char*, std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)>> statements_;
};

/// NULL for an empty text.
inline Database::Argument or_null(std::string_view text) { return text.empty() ? Database::Argument() : text; }

}  // namespace holdfast::mirror
