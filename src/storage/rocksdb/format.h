#pragma once

#include <string>

#include "base/result.h"

namespace holdfast::storage {

/// What the files of a database mean: layout of lockers, blobs and journals, and of what the rooms above put into
/// them. Grows by one when an older version could no longer read what this one writes.
inline constexpr unsigned kStoreFormat = 8;
/// Format 7 only adds to format 6: gaps in chunks of rows, a floor of record versions, a versioned lookup index, and
/// the key tree. Format 8 adds heads, whose rows an earlier program would miss, and the outcomes of parts.
inline constexpr unsigned kOldestStoreFormat = 6;

/// Beside a database's files: "holdfast store 8".
inline constexpr const char* kFormatFile = "FORMAT";

/// Before a database in `directory` is opened: gives a new one this version's number, in kFormatFile, and refuses one
/// of a format that it cannot read, or without that file, untouched. Errors: unsupported, corrupt ("storage.format");
/// what write_file says.
Result<void> check_format(const std::string& directory);
/// Before the first write: marks a database of an older format as this version's, so that older versions refuse it.
/// Errors: as write_file.
Result<void> upgrade_format(const std::string& directory);
/// Of one that is open: rewrites the file if it names no readable format. Returns whether it did.
/// Errors: as write_file.
Result<bool> mend_format(const std::string& directory);

}  // namespace holdfast::storage
