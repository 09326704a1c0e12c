#pragma once

#include <cstdint>
#include <filesystem>

#include "base/result.h"
#include "audit/log_copy/evidence.h"

namespace holdfast::log_copy {

/// What bringing a copy up to date came to.
struct Copied {
  std::uint64_t tiles = 0, fetched = 0;  ///< that the log has; of these, new or wrong in the copy
  std::uint64_t bytes = 0;               ///< of those fetched
};

/// `new_files` skips the files that the copy's checkpoint covers. It is for a caller that has just updated the copy.
enum class Check : std::uint8_t { all_files, new_files };

/// Makes `to` a copy of the log as plain files, or goes on with one. Every file is held up to the checkpoint's root
/// before it is written, and one that is there already too: what is wrong is fetched again. The checkpoint comes last.
/// Errors: invalid "cli.log.mirror.other" (a folder with something else in it); corrupt: "evidence.tile.forged" (the
/// log's files are not what its checkpoint promises), "cli.log.mirror.altered", and "evidence.log.other", ".rollback",
/// ".split-view" when the log does not go on from the copy, which is kept then as it was.
Result<Copied> update_copy(const Evidence& log, const std::filesystem::path& to, const OnProgress& progress,
                           Check check = Check::all_files);

}  // namespace holdfast::log_copy
