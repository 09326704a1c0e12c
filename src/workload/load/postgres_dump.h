// What pg_dump and pg_dumpall write. Errors: as wrong_input.
#pragma once

#include <set>

#include "workload/load/dump_text.h"

namespace holdfast::workload {

/// What a server needs before it can load the dump.
struct PostgresDump {
  std::set<std::string> databases;  ///< empty if the dump names none
  std::set<std::string> used_roles, created_roles;
  std::string settings;  ///< an archive's ALTER DATABASE statements, which pg_restore leaves out
  bool has_tables = false, has_rows = false, has_owners = false;
  bool creates_public_schema = false, creates_publication = false;
  bool has_several_databases() const { return databases.size() > 1; }
};

/// Adapts a dump's statements to a server that an image has just initialised. Lines keep their numbers.
class PostgresScript {
 public:
  /// Unless `keeps_databases`, everything goes into psql's current database. It borrows `found` and `sink`.
  PostgresScript(bool keeps_databases, PostgresDump& found, const ByteSink& sink)
      : keeps_databases_(keeps_databases), found_(found), sink_(sink) {}
  Result<void> add(DumpLine line);
  /// True if each dump that has begun has ended.
  bool is_complete() const { return open_dumps_ == 0 && place_ == Place::between; }

 private:
  enum class Place : std::uint8_t { between, statement, skipped_statement, rows };
  using Words = std::vector<std::string_view>;

  void note_comment(ByteView line);
  void note_statement(ByteView line, const Words& words);
  Result<void> add_psql_command(ByteView line);
  bool is_unwanted(ByteView line, const Words& words) const;
  std::string adapt(ByteView line, const Words& words) const;
  void follow_quotes(ByteView text);

  bool keeps_databases_;
  PostgresDump& found_;
  const ByteSink& sink_;
  Place place_ = Place::between;
  std::string closing_quote_;
  int open_dumps_ = 0;
  bool is_before_objects_ = false, is_copy_ = false, has_semicolon_ = false;
};

bool is_postgres_script(ByteView start);
/// Checks that a plain dump is complete, and passes it through a PostgresScript.
Result<PostgresDump> copy_postgres_script(InputFile& in, bool keeps_databases, const ByteSink& sink);

/// True for the custom and the tar format.
bool is_postgres_archive(ByteView start);
/// Reads the table of contents. For the custom format, it also checks that all data follows.
Result<PostgresDump> survey_postgres_archive(InputFile& in);

/// A string constant on one line.
std::string postgres_literal(std::string_view text);

}  // namespace holdfast::workload
