#pragma once

#include <cstdint>
#include <string>
#include <tuple>

#include "base/descriptor.h"
#include "base/result.h"

namespace holdfast::keys {

/// The folder that contains `path`.
std::string folder_of(const std::string& path);

/// Held while the root key file is read and rewritten, because the server and 'holdfast key token move' both do that.
/// It locks the folder, since each write replaces the file.
Result<Descriptor> lock_root_key_file(const std::string& path);

/// Inode, size and change time; zeros if there is no file. Tells that a file was replaced without reading its keys.
using FileStamp = std::tuple<std::uint64_t, std::int64_t, std::int64_t, std::int64_t>;
FileStamp stamp_of(const std::string& path);

}  // namespace holdfast::keys
