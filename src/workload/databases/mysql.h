// The commands that a draft proposes for a volume of MySQL or MariaDB, and what the files of such a volume show.
#pragma once

#include "workload/databases/databases.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

/// The YAML lines below the volume's name. `container` is a YAML scalar.
std::string drafted_mysql_commands(const Database& database, const std::string& container);

/// True if the volume's own commands seem to dump and load MySQL or MariaDB.
bool has_mysql_commands(const sealed::VolumeSpec& volume);

/// Prints what parse_mysql_files reads. It runs in the volume's folder, and needs no account.
inline constexpr const char* kListMysqlScript =
    R"sh(find . -ignore_readdir_race -maxdepth 4 -type f -regextype posix-extended \
  -regex '.*(/ibdata1|/aria_log\.[0-9]+|\.(frm|ibd|MYD|MAD|CSV|ARZ))' -printf '%s:%T@ %p\0' || :)sh";
struct MysqlFiles {
  ServerInventory server;  ///< The names are those of the files.
  /// The size and time of each file that shows changes to a table without transactions, by its path. A dump with
  /// --single-transaction does not have these tables at one time.
  std::map<std::string, std::string> unversioned;
};
/// Nothing if the volume has no data folder.
std::optional<MysqlFiles> parse_mysql_files(std::string_view printed);

}  // namespace holdfast::workload
