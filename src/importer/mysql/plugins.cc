#include "importer/mysql/plugins.h"

#include <dlfcn.h>
#include <mysql.h>
#include <mysql/plugin_auth.h>

#include <array>

namespace holdfast::importer::mysql {
namespace {

/// As st_mysql_client_plugin_AUTHENTICATION, whose header needs others that Debian does not ship.
struct AuthenticationPlugin {
  st_mysql_client_plugin header;
  int (*authenticate)(MYSQL_PLUGIN_VIO*, MYSQL*);
  void* hash_password = nullptr;
};

/// It runs after the server's greeting. The server does not know this plugin, and so names the user's own next.
template <bool RequiresTls>
int answer_greeting(MYSQL_PLUGIN_VIO* channel, MYSQL* handle) {
  if ((handle->server_capabilities & CLIENT_SSL) == 0) {
    if (RequiresTls) return CR_ERROR;
    handle->options.use_ssl = 0;
  }
  return channel->write_packet(channel, nullptr, 0) == 0 ? CR_OK : CR_ERROR;
}

AuthenticationPlugin greeting_plugin(const char* name, int (*authenticate)(MYSQL_PLUGIN_VIO*, MYSQL*)) {
  constexpr int kAuthenticationType = 2;
  constexpr unsigned kInterfaceVersion = 0x0101;
  AuthenticationPlugin out{{}, authenticate};
  out.header.type = kAuthenticationType;
  out.header.interface_version = kInterfaceVersion;
  out.header.name = name;
  return out;
}

}  // namespace

void guard_password(MYSQL* handle, bool requires_tls) {
  static std::array plugins{greeting_plugin("holdfast_tls_preferred", answer_greeting<false>),
                            greeting_plugin("holdfast_tls_required", answer_greeting<true>)};
  static const bool is_registered = mysql_client_register_plugin(handle, &plugins[0].header) != nullptr &&
                                    mysql_client_register_plugin(handle, &plugins[1].header) != nullptr;
  const my_bool yes = 1;
  // With a check of the certificate, the library itself refuses a server without TLS.
  if (!is_registered) mysql_optionsv(handle, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &yes);
  mysql_optionsv(handle, MYSQL_DEFAULT_AUTH, plugins.at(requires_tls ? 1 : 0).header.name);
}

std::filesystem::path find_plugin_folder() {
  Dl_info library{};
  // The text is a constant within the library.
  if (dladdr(mysql_get_client_info(), &library) == 0) return {};
  const std::filesystem::path out = std::filesystem::path(library.dli_fname).parent_path() / kPluginFolder;
  std::error_code absent;
  return std::filesystem::is_directory(out, absent) ? out : std::filesystem::path();
}

}  // namespace holdfast::importer::mysql
