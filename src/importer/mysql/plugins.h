#pragma once

#include <filesystem>

namespace holdfast::importer::mysql {

/// Where libmariadb's plugins are, relative to the library. MySQL's default authentication is one of them.
inline constexpr const char* kPluginFolder = "libmariadb3/plugin";

/// That folder beside the library that is loaded, which may be a bundled one. Empty if it does not exist.
std::filesystem::path find_plugin_folder();

}  // namespace holdfast::importer::mysql
