// Decides what becomes of each file of one person in one store, and removes those that may go.
#pragma once

#include "mirror/erasure/live_rows.h"

namespace holdfast::mirror {

/// Paths by their fate.
struct SweptFiles {
  std::set<std::string> removable;
  std::set<std::string> reported;  ///< the mapping says `report-only`
  std::set<std::string> doubtful;  ///< a row of nobody or a wider prefix names them, or only an earlier mapping did
  std::set<std::string> needed;    ///< by somebody else, or by a legal hold
  /// How many needed files may still be this person's: they have older versions, or only lie in another's folder.
  std::int64_t uncertain = 0;
  std::string refusal;  ///< why one of the locations was not searched

  std::int64_t remaining() const { return std::ssize(removable) + std::ssize(reported) + std::ssize(doubtful); }
};

using AskClaims = std::function<Result<Claims>(const std::set<std::string>& paths)>;
enum class Sweep : std::uint8_t { look, remove };

/// The result describes the store before any removal. `ask` is called again just before each batch is removed.
/// Errors: those of `ask`, and those of the store that mean "unknown".
Result<SweptFiles> sweep_files(FileStore& store, std::span<const KnownFile> known, const AskClaims& ask, Sweep mode);

}  // namespace holdfast::mirror
