// The SQL of mariadb-dump, mysqldump and phpMyAdmin. Errors: as wrong_input.
#pragma once

#include <set>

#include "workload/load/input_file.h"

namespace holdfast::workload {

struct MysqlDump {
  std::string source;               ///< the database that its header names, if any
  std::set<std::string> databases;  ///< of its USE statements, without the server's own
};

bool is_mysql_dump(ByteView start);
/// Succeeds if the name can stand between backticks.
Result<void> check_mysql_name(const std::string& database);
/// Checks that the dump is complete, and passes it on. Unless `database` is empty, all of it goes there.
Result<MysqlDump> copy_mysql_dump(InputFile& in, const std::string& database, const ByteSink& sink);

}  // namespace holdfast::workload
