// The commands that save and restore a volume whose engine is `mysql`. They serve MySQL and MariaDB, and must restore
// every stored dump.
#pragma once

#include "sealed/provenance/workload_spec.h"
#include "workload/databases/server_inventory.h"

namespace holdfast::workload {

inline constexpr std::string_view kMysqlWord = "mysql";

inline bool is_mysql(const sealed::VolumeSpec& volume) { return volume.engine == sealed::VolumeSpec::Engine::mysql; }

/// The device and inode of each folder in a volume that may be a server's database `mysql`. If it is empty, the
/// commands accept any server in their container.
struct MysqlOwner {
  std::string folders;
};
/// Prints those folders. It runs in the volume's folder.
inline constexpr const char* kFindMysqlScript =
    R"sh(find . -ignore_readdir_race -maxdepth 4 -type d -name mysql -printf ' %D:%i ' || :)sh";

/// Runs `script` in the server's container, and fails if the server's data is in another volume. The script can call
/// `sql` and `fail`.
std::vector<std::string> mysql_command(const MysqlOwner& owner, const std::string& script,
                                       const std::vector<std::string>& arguments = {});
/// It prints nothing until it has fixed its view.
std::vector<std::string> mysql_save_command(const MysqlOwner& owner, bool may_lock = true);
std::vector<std::string> mysql_restore_command(const MysqlOwner& owner);
/// Runs the SQL of its input, after it has created `database` if that is named and missing.
std::vector<std::string> mysql_load_command(const MysqlOwner& owner, const std::string& database);
/// Prints the account that stands for a dump's `definer`: itself if it exists and may be named, else the app's account
/// if that has rights in `database`, else CURRENT_USER.
std::vector<std::string> mysql_definer_command(const MysqlOwner& owner, const std::string& definer,
                                               const std::string& database);

/// Stops events, and lifts the limits that a dump can exceed. It prints a statement that undoes this, or nothing if
/// the account may not do it.
std::vector<std::string> mysql_begin_load_command(const MysqlOwner& owner);
std::vector<std::string> mysql_end_load_command(const MysqlOwner& owner, const std::string& printed);

/// Prints what parse_listed_server reads. It reads the catalogue, and with `counts_rows` each table.
std::vector<std::string> mysql_inventory_command(const MysqlOwner& owner, bool counts_rows);
/// It prepares the statements, which have no parameters, and runs none.
std::vector<std::string> mysql_schema_command(const MysqlOwner& owner, const SchemaCheck& check);

/// The port that the server's options set; empty if they set none.
std::string port_in_mysql_command(const std::vector<std::string>& words);

}  // namespace holdfast::workload
