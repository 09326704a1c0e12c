// What the two kinds of store share. Only this library includes it.
#pragma once

#include "mirror/stores/file_store.h"

namespace holdfast::mirror::stores {

std::unique_ptr<FileStore> open_folder(const StoreAddress& address);
std::unique_ptr<FileStore> open_bucket(const StoreAddress& address);

/// The path without a prefix's final '/'.
std::string bare_path(const FileLocation& location);

std::unexpected<Error> refused_location(const std::string& why);
std::unexpected<Error> store_failure(const StoreAddress& address, const std::string& why);

inline constexpr const char* kPathIsFolder = "it names a folder; map it with 'prefix' instead of 'path'";
inline constexpr const char* kFileChanged = "a file changed while it was read; try again";

}  // namespace holdfast::mirror::stores
