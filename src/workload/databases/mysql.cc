#include "workload/databases/mysql.h"

#include <fmt/format.h>

namespace holdfast::workload {
namespace {

constexpr const char* kMysqlCommands = R"yaml(
    container: {0}
    save:
      - sh
      - -ec
      - |
        export MYSQL_PWD="{1}"
        names=$({3} -Ne "SELECT schema_name FROM information_schema.schemata
          WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")
        $(command -v mariadb-dump || echo mysqldump) -h 127.0.0.1 -u "{2}" \
          --default-character-set=utf8mb4 --max-allowed-packet=1G \
          --single-transaction --no-tablespaces --routines --events --databases $names
    restore-when: [sh, -c, 'MYSQL_PWD="{1}" {3} -e "SELECT 1"']
    restore: [sh, -c, 'MYSQL_PWD="{1}" {3} --max-allowed-packet=1G --binary-mode {4}'])yaml";

}  // namespace

std::string drafted_mysql_commands(const Database& database, const std::string& container) {
  const std::string client = fmt::format("$(command -v mariadb || echo mysql) -h 127.0.0.1 -u \"{}\"", database.user);
  return fmt::format(kMysqlCommands, container, database.password, database.user, client, database.name);
}

}  // namespace holdfast::workload
