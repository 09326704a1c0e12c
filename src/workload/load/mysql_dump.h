// The SQL of mariadb-dump, mysqldump and phpMyAdmin. Errors: as wrong_input.
#pragma once

#include <map>
#include <set>
#include <string>

#include "workload/load/input_file.h"

namespace holdfast::workload {

struct MysqlDump {
  std::string source;                ///< the database that its header names, if any
  std::set<std::string> databases;   ///< of its USE statements, without the server's own
  std::set<std::string> definers{};  ///< as the dump spells them, such as `web`@`localhost`
  /// True if a definition seems to name the dump's only database without backticks, which a load does not rename.
  bool names_database = false;
};

bool is_mysql_dump(ByteView start);
/// Succeeds if the name can stand between backticks.
Result<void> check_mysql_name(const std::string& database);
/// Checks that the dump is complete, and passes it on. Unless `database` is empty, all of it goes there. `definers`
/// has the replacements of the dump's.
Result<MysqlDump> copy_mysql_dump(InputFile& in, const std::string& database, const ByteSink& sink,
                                  const std::map<std::string, std::string>& definers = {});

}  // namespace holdfast::workload
