#include "workload/load/mysql_dump.h"

#include "workload/load/dump_text.h"

namespace holdfast::workload {
namespace {

/// A dump without comments still saves this setting at its start, and restores it at its end.
constexpr std::string_view kMysqlOpening = "/*!40101 SET @OLD_COLLATION_CONNECTION=",
                           kMysqlClosing = "/*!40101 SET COLLATION_CONNECTION=@OLD_";

std::string name_after(ByteView line, std::string_view label) {
  const std::size_t at = line.find(label);
  if (at == ByteView::npos) return {};
  line.remove_prefix(at + label.size());
  if (line.starts_with('`')) line.remove_prefix(1);
  return std::string(line.substr(0, line.find_first_of("`;\n")));
}

}  // namespace

bool is_mysql_dump(ByteView start) {
  const auto has = [start](std::string_view text) { return start.find(text) != ByteView::npos; };
  return has("-- MariaDB dump") || has("-- MySQL dump") || has(kMysqlOpening);
}

Result<void> check_mysql_name(const std::string& database) {
  if (database.find_first_of("`\n\\") == std::string::npos) return {};
  return wrong_input("the database's name must have no backtick, backslash or line break");
}

Result<MysqlDump> copy_mysql_dump(InputFile& in, const std::string& database, const ByteSink& sink) {
  HF_CHECK(check_mysql_name(database));
  if (!database.empty()) HF_CHECK(sink("USE `" + database + "`;\n"));
  MysqlDump out;
  bool lacks_trailer = false, lacks_closing = false, has_tables = false, has_rows = false;
  bool is_in_system_database = false, is_in_replication_setting = false;
  HF_CHECK(for_each_dump_line(in, [&](DumpLine line) -> Result<void> {
    const auto is = [line](std::string_view start) { return line.is_start && line.text.starts_with(start); };
    lacks_trailer = (lacks_trailer || is("-- MariaDB dump") || is("-- MySQL dump")) && !is("-- Dump completed");
    lacks_closing = (lacks_closing || is(kMysqlOpening)) && !is(kMysqlClosing);
    if (out.source.empty() && (is("-- Host: ") || is("-- Database: ")))
      out.source = name_after(line.text, "Database: ");
    const bool chooses_database = is("USE `") || is("CREATE DATABASE ") || is("/*!40000 DROP DATABASE ");
    // The new server keeps its accounts, whose passwords the app and the health check have.
    if (chooses_database)
      is_in_system_database = name_after(line.text, "`") == "mysql" || name_after(line.text, "`") == "sys";
    // Only a replica needs these, and only an administrator can set them.
    if (is_in_replication_setting || is("SET @@GLOBAL.GTID_PURGED") || is("SET @@SESSION.SQL_LOG_BIN")) {
      is_in_replication_setting = !line.text.ends_with(";\n");
      return sink("\n");
    }
    if (is_in_system_database) return sink("\n");
    if (is("USE `")) out.databases.insert(name_after(line.text, "USE "));
    has_tables = has_tables || is("CREATE TABLE ");
    has_rows = has_rows || is("INSERT ") || is("REPLACE ");
    return sink(chooses_database && !database.empty() ? "\n" : line.text);
  }));
  if (lacks_trailer || lacks_closing) return cut_input("this dump lacks its last lines, so it");
  if (!has_tables || !has_rows)
    return wrong_input(
        "this dump lacks tables or their rows; dump the app's database, without --no-data or --no-create-info");
  return out;
}

}  // namespace holdfast::workload
