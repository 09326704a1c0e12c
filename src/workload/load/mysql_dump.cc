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

void replace_all(std::string& text, const std::string& from, const std::string& to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
}

/// Empty if the line begins no view, trigger, routine or event. A role has no host.
std::string definer_in(ByteView line) {
  constexpr std::string_view kLabel = " DEFINER=";
  const std::size_t at = line.find(" DEFINER=`");
  if (at == ByteView::npos || !(line.starts_with("/*!") || line.starts_with("CREATE "))) return {};
  line.remove_prefix(at + kLabel.size());
  bool is_quoted = false;
  std::size_t size = 0;
  for (; size < line.size() && (is_quoted || line[size] == '`' || line[size] == '@'); ++size)
    is_quoted = is_quoted != (line[size] == '`');
  return std::string(line.substr(0, size));
}

/// Adapts the lines of a dump to the new server and database. Rows pass unchanged.
class DefinitionAdapter {
 public:
  DefinitionAdapter(const std::string& database, const std::map<std::string, std::string>& definers)
      : database_(database), definers_(definers) {}

  /// The result is valid until the next call.
  ByteView adapt(DumpLine line, MysqlDump& dump) {
    const auto is = [line](std::string_view start) { return line.is_start && line.text.starts_with(start); };
    if (!is_in_rows_ && is("DELIMITER ")) is_in_routine_ = !is("DELIMITER ;\n");
    if (is_in_rows_ || (!is_in_routine_ && (is("INSERT ") || is("REPLACE ")))) {
      is_in_rows_ = !line.text.ends_with(";\n");
      return line.text;
    }
    // MySQL's client refuses this command of MariaDB's.
    if (is("/*!999999\\-") || is("/*M!999999\\-")) return "\n";
    text_ = line.text;
    // MySQL 8 refuses this mode, which concerns only GRANT.
    if (is("/*!50003 SET sql_mode")) {
      for (const char* each : {"NO_AUTO_CREATE_USER,", ",NO_AUTO_CREATE_USER", "NO_AUTO_CREATE_USER"})
        replace_all(text_, each, "");
    }
    if (const std::string definer = line.is_start ? definer_in(text_) : ""; !definer.empty()) {
      dump.definers.insert(definer);
      if (definers_.contains(definer)) text_.replace(text_.find(definer), definer.size(), definers_.at(definer));
    }
    const std::string& former = dump.databases.size() == 1 ? *dump.databases.begin() : dump.source;
    if (!former.empty() && !is("--")) rename(former, dump);
    return text_;
  }

 private:
  void rename(const std::string& former, MysqlDump& dump) {
    const std::string from = "`" + former + "`", to = "`" + database_ + "`";
    has_namesake_ = has_namesake_ || (text_.starts_with("CREATE TABLE ") && name_after(text_, "`") == former);
    dump.names_database =
        dump.names_database || (is_in_routine_ && text_.find(" " + former + ".") != std::string::npos);
    if (database_.empty()) return;
    for (const std::string before : {"ALTER DATABASE ", "nextval("}) replace_all(text_, before + from, before + to);
    if (!has_namesake_) replace_all(text_, from + ".", to + ".");
  }

  const std::string& database_;
  const std::map<std::string, std::string>& definers_;
  std::string text_;
  bool is_in_rows_ = false, is_in_routine_ = false;
  bool has_namesake_ = false;  ///< A table is named like the database, so that name may qualify a column.
};

}  // namespace

bool is_mysql_dump(ByteView start) {
  const auto has = [start](std::string_view text) { return start.find(text) != ByteView::npos; };
  return has("-- MariaDB dump") || has("-- MySQL dump") || has(kMysqlOpening);
}

Result<void> check_mysql_name(const std::string& database) {
  if (database.find_first_of("`\n\\") == std::string::npos) return {};
  return wrong_input("the database's name must have no backtick, backslash or line break");
}

Result<MysqlDump> copy_mysql_dump(InputFile& in, const std::string& database, const ByteSink& sink,
                                  const std::map<std::string, std::string>& definers) {
  HF_CHECK(check_mysql_name(database));
  if (!database.empty()) HF_CHECK(sink("USE `" + database + "`;\n"));
  MysqlDump out;
  DefinitionAdapter adapter(database, definers);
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
    return sink(chooses_database && !database.empty() ? "\n" : adapter.adapt(line, out));
  }));
  if (lacks_trailer || lacks_closing) return cut_input("this dump lacks its last lines, so it");
  if (!has_tables || !has_rows)
    return wrong_input(
        "this dump lacks tables or their rows; dump the app's database, without --no-data or --no-create-info");
  return out;
}

}  // namespace holdfast::workload
