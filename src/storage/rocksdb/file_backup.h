// Uploaded files in a backup. The backup's folder of files has a manifest with each file's id and size.
#pragma once

#include "storage/local/file_folder.h"

namespace holdfast::storage {

/// The list of the backup's log has the number of files under this name, so that a missing folder is noticed.
inline constexpr const char* kFileCountMark = "uploads";

/// Links or copies every file into `backup`, and returns their number. The caller has paused removals since before it
/// copied the records.
Result<std::uint64_t> back_up_files(const FileFolder& files, const std::filesystem::path& backup);
/// Errors: as restore_files.
Result<void> check_backed_up_files(const std::filesystem::path& backup, std::uint64_t count);
/// Copies the `count` files of `backup` into `store`. corrupt "storage.corrupt" if one is missing or too short.
Result<void> restore_files(const std::filesystem::path& backup, std::uint64_t count,
                           const std::filesystem::path& store);

}  // namespace holdfast::storage
