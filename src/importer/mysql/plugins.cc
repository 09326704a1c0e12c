#include "importer/mysql/plugins.h"

#include <dlfcn.h>
#include <mysql.h>

namespace holdfast::importer::mysql {

std::filesystem::path find_plugin_folder() {
  Dl_info library{};
  // The text is a constant within the library.
  if (dladdr(mysql_get_client_info(), &library) == 0) return {};
  const std::filesystem::path out = std::filesystem::path(library.dli_fname).parent_path() / kPluginFolder;
  std::error_code absent;
  return std::filesystem::is_directory(out, absent) ? out : std::filesystem::path();
}

}  // namespace holdfast::importer::mysql
