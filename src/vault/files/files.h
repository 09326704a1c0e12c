// Questions about uploaded files that need no subject's key. files.cc lists the items that they read.
#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "base/stored_file.h"
#include "storage/store.h"

namespace holdfast::vault {

class Vault;

/// True if an upload for this subject is under way.
Result<bool> has_upload(const Vault& vault, const storage::Store& store, const Pseudonym& owner);

struct FileSurvey {
  std::uint64_t held = 0;             ///< files that records hold
  std::vector<StoredFileId> missing;  ///< absent or truncated, unless their loss was accepted
};

/// Compares the files that records hold with those that the store has. It reads their sizes, but not their contents.
/// The store may be in use. If `stop` returns true, the result covers only a part of the files.
Result<FileSurvey> survey_files(const storage::Store& store, const std::function<bool()>& stop = nullptr);
/// corrupt "vault.files.missing" if the survey found any. `consequence` is a sentence on what that means for the
/// caller.
Result<void> require_complete(const FileSurvey& survey, std::string_view consequence);
/// Leaves these files out of later surveys. Their records do not change.
Result<void> accept_file_loss(storage::Store& store, std::span<const StoredFileId> ids);

}  // namespace holdfast::vault
