#include "mirror/state/sqlite.h"

#include <sqlite3.h>

namespace holdfast::mirror {

Result<Database> Database::open(const std::string& path, const char* schema) {
  Database out;
  out.path_ = path;
  sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);  // The statistics take a lock for each allocation.
  sqlite3* handle = nullptr;
  const int opened =
      sqlite3_open_v2(path.c_str(), &handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
  out.handle_ = {handle, sqlite3_close_v2};
  if (opened != SQLITE_OK) out.note_failure();
  HF_CHECK(
      out.execute("PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
                  "PRAGMA secure_delete = ON; PRAGMA cache_size = -16384; PRAGMA wal_autocheckpoint = 16384; BEGIN"));
  HF_CHECK(out.execute(schema));
  HF_CHECK(out.commit());
  return out;
}

void Database::note_failure() { failure_ = sqlite3_errmsg(handle_.get()); }

Result<void> Database::execute(const char* script) {
  if (failure_.empty() && sqlite3_exec(handle_.get(), script, nullptr, nullptr, nullptr) != SQLITE_OK) note_failure();
  if (failure_.empty()) return {};
  return fail(Code::unavailable, "mirror.state", path_,
              "the mirror's state cannot be used: " + failure_ + "; check the disk and the folder's permissions");
}

std::vector<Database::Row> Database::rows(const char* sql, Arguments arguments) {
  std::vector<Row> out;
  if (!failure_.empty()) return out;
  auto& cached = statements_.try_emplace(sql, nullptr, sqlite3_finalize).first->second;
  sqlite3_stmt* statement = cached.get();
  if (!statement) {
    if (sqlite3_prepare_v2(handle_.get(), sql, -1, &statement, nullptr) != SQLITE_OK) return note_failure(), out;
    cached.reset(statement);
  }
  int place = 0;
  for (const Argument& argument : arguments) {
    ++place;
    if (const auto* const text = std::get_if<std::string_view>(&argument)) {
      sqlite3_bind_text(statement, place, text->empty() ? "" : text->data(), static_cast<int>(text->size()), nullptr);
    } else if (const auto* const number = std::get_if<std::int64_t>(&argument)) {
      sqlite3_bind_int64(statement, place, *number);
    } else {
      sqlite3_bind_null(statement, place);
    }
  }
  int step = sqlite3_step(statement);
  for (; step == SQLITE_ROW; step = sqlite3_step(statement)) {
    int column = 0;
    for (Value& value : out.emplace_back(static_cast<std::size_t>(sqlite3_column_count(statement)))) {
      const int type = sqlite3_column_type(statement, column);
      value.is_null = type == SQLITE_NULL;
      if (type == SQLITE_INTEGER) value.number = sqlite3_column_int64(statement, column);
      if (type == SQLITE_TEXT) value.text = reinterpret_cast<const char*>(sqlite3_column_text(statement, column));
      ++column;
    }
  }
  if (step != SQLITE_DONE) note_failure();
  sqlite3_reset(statement);
  return out;
}

std::int64_t Database::run(const char* sql, Arguments arguments) {
  rows(sql, arguments);
  return failure_.empty() ? sqlite3_changes64(handle_.get()) : 0;
}

std::vector<std::string> Database::texts(const char* sql, Arguments arguments) {
  std::vector<std::string> out;
  for (Row& row : rows(sql, arguments)) out.push_back(std::move(row.front().text));
  return out;
}

Database::Value Database::value(const char* sql, Arguments arguments) {
  std::vector<Row> found = rows(sql, arguments);
  return found.empty() ? Value() : std::move(found.front().front());
}

Result<void> Database::commit() { return execute("COMMIT; BEGIN"); }

Result<void> Database::purge() { return execute("COMMIT; PRAGMA wal_checkpoint(TRUNCATE); BEGIN"); }

Result<void> Database::copy_to(const std::string& path) {
  HF_CHECK(execute("COMMIT"));
  run("VACUUM INTO ?", {path});
  return execute("BEGIN");
}

void Database::rollback() {
  failure_.clear();
  // Some errors have already ended the transaction.
  static_cast<void>(execute(sqlite3_get_autocommit(handle_.get()) != 0 ? "BEGIN" : "ROLLBACK; BEGIN"));
}

}  // namespace holdfast::mirror
