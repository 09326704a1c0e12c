#pragma once

#include <filesystem>

struct st_mysql;

namespace holdfast::importer::mysql {

/// Where libmariadb's plugins are, relative to the library. MySQL's default authentication is one of them.
inline constexpr const char* kPluginFolder = "libmariadb3/plugin";

/// That folder beside the library that is loaded, which may be a bundled one. Empty if it does not exist.
std::filesystem::path find_plugin_folder();

/// Once TLS is requested, libmariadb sends MySQL the password itself, even if that server offers no TLS. This makes
/// the handshake with such a server end before the password, or continue as a plain one that does not send it.
void guard_password(st_mysql* handle, bool requires_tls);

}  // namespace holdfast::importer::mysql
