#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agreement/gap.h"
#include "base/clock.h"
#include "base/note.h"
#include "base/result.h"
#include "audit/verify/tile_tree.h"

namespace holdfast::verify {

/// What a good run leaves for the next.
struct Memory {
  VerifierKey log_key;
  Hash parties;            ///< parties_digest() of the run; with other keys the log is checked from its beginning
  std::string checkpoint;  ///< the signed note, verbatim: an old one proves what was signed
  TileTree tree;
  Bytes ledger;  ///< Ledger::snapshot()
  std::map<std::string, std::uint64_t> kinds;
  std::optional<UnixMillis> newest_at;  ///< time of the last entry; nothing of an empty log, and in older files
  std::string place;                    ///< where the log was seen so; empty as newest_at is
  /// Other places where it was seen before, and the newest checkpoint of each, the latest last.
  std::vector<std::pair<std::string, std::string>> elsewhere;
  std::vector<agreement::Gap> gaps{};  ///< These explain no later rollback.

  /// invalid ("verify.state.corrupt") if the file is none of ours or damaged; nothing when there is no file.
  static Result<std::optional<Memory>> load(const std::string& path);
  /// Replaces the file whole, or not at all.
  Result<void> save(const std::string& path) const;
  /// The file's content.
  Bytes encode() const;
  static std::optional<Memory> decode(ByteView whole);
};

/// The same for the same keys in any order.
Hash parties_digest(const std::vector<VerifierKey>& parties);

}  // namespace holdfast::verify
