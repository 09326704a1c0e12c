// Decides what becomes of each file of erased people in one store, and removes those that may go.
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

struct FilesOfPerson {
  std::string subject;
  std::vector<KnownFile> known;
};

/// Returns one result for each person.
using AskClaims = std::function<std::vector<Result<Claims>>(std::span<const PathsOfPerson>)>;
enum class Sweep : std::uint8_t { look, remove };

/// One result for each person, which describes the store before their removals. People share a call of `ask`, which
/// is called again just before each batch of files is removed.
/// Errors: those of `ask`, and those of the store that mean "unknown".
std::vector<Result<SweptFiles>> sweep_files(FileStore& store, std::span<const FilesOfPerson> people,
                                            const AskClaims& ask, Sweep mode);

/// Fails if one of a person's rows has a list past the limit. Nothing else names its files, so the row must stay.
Result<void> check_lists_fit(std::span<const KnownFile> files);

}  // namespace holdfast::mirror
