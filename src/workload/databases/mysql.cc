#include "workload/databases/mysql.h"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

#include "base/plain.h"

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

bool has_mysql_commands(const sealed::VolumeSpec& volume) {
  const std::string save = fmt::format("{}", fmt::join(volume.save, " "));
  return !volume.restore.empty() &&
         (save.find("mysqldump") != std::string::npos || save.find("mariadb-dump") != std::string::npos);
}

/// Each database is a folder, and each table has files named after it. A partition's name continues after a '#'.
std::optional<MysqlFiles> parse_mysql_files(std::string_view printed) {
  namespace fs = std::filesystem;
  std::map<fs::path, std::string> files;
  std::optional<fs::path> root;
  std::istringstream records{std::string(printed)};
  for (std::string facts, path; std::getline(records, facts, ' ') && std::getline(records, path, '\0');) {
    files[path] = facts;
    if (path.ends_with("/ibdata1") && (!root || path.size() < (*root / "ibdata1").native().size()))
      root = fs::path(path).parent_path();
  }
  if (!root) return {};
  MysqlFiles out{{"mysql", ""}, {}};
  bool has_aria = false;
  for (const auto& [path, facts] : files) {
    const std::string database = path.parent_path().filename(), stem = path.stem(), ending = path.extension();
    const std::string table = stem.substr(0, stem.find('#'));
    const bool is_system = database == "mysql" || database == "sys" || database == "performance_schema";
    if (path.parent_path().parent_path() != *root || is_system || database.starts_with('#') || table.empty() ||
        table.starts_with("FTS_0") || table.starts_with("fts_0"))
      continue;
    out.server.tables[to_plain(database)][to_plain(table)];
    if (ending != ".frm" && ending != ".ibd") out.unversioned[path] = facts;
    has_aria = has_aria || ending == ".MAD";
  }
  // Aria keeps changed pages in memory, and writes only its log at once.
  for (const auto& [path, facts] : files) {
    if (has_aria && path.stem() == "aria_log") out.unversioned[path] = facts;
  }
  return out;
}

}  // namespace holdfast::workload
