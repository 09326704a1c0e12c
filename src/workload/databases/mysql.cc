#include "workload/databases/mysql.h"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

#include "base/plain.h"

namespace holdfast::workload {

bool runs_mysql_dump(const sealed::VolumeSpec& volume) {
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
