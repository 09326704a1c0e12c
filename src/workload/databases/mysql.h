// What the files of a volume of MySQL or MariaDB show.
#pragma once

#include "sealed/provenance/workload_spec.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

/// True if the volume's own commands seem to dump and load MySQL or MariaDB.
bool runs_mysql_dump(const sealed::VolumeSpec& volume);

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
