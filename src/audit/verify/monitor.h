// Verifies a growing log in rounds. Unlike verify(), it keeps the ledger in memory and continues past violations.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "audit/verify/memory.h"
#include "audit/verify/verify.h"

namespace holdfast::verify {

class Auditor;
struct Run;

/// How far a log is verified. Its size does not grow with the log.
struct Position {
  Bytes memory;  ///< Memory::encode() without the ledger; empty before the first round
  bool had_private_parts = false;
};

struct Round {
  /// The findings that share a code.
  struct Violations {
    Finding first;
    std::uint64_t count = 0;
    std::optional<std::uint64_t> last_index;
  };

  std::optional<Position> reached;       ///< nothing: the next round must start from the same position
  std::optional<Finding> inconsistency;  ///< The log has no single history, or other keys have signed it.
  std::optional<Finding> damage;         ///< The files that are served are not those that the log signed.
  bool lacks_cosignatures = false;
  std::map<std::string, Violations> violations;  ///< by code; those of earlier rounds are not repeated
  evidence::Checkpoint checkpoint;
  std::uint64_t from = 0;                 ///< the first entry that was read
  std::optional<std::uint64_t> gap_from;  ///< A declared gap has replaced the verified entries from here on.
  std::optional<UnixMillis> dated_at;     ///< The log has stated that it had no other entries at this time.
  std::map<std::string, Bytes> proof;     ///< of an inconsistency or a gap: files, by relative path
};

class Monitor {
 public:
  /// `folder` holds a snapshot of the ledger. It only shortens a start: without it, the log is read again.
  Monitor(Options options, std::string folder);

  /// `listener` hears the entries after `position`, which count only if the round reaches a new one. A round with
  /// damage reaches none unless `skips_damage`. Errors: as verify().
  Result<Round> advance(const Position& position, Listener& listener, bool skips_damage);
  /// At the last position reached. Null before that, and after a round that failed halfway.
  const ledger::Ledger* state() const { return live_ ? &live_->ledger : nullptr; }
  /// Writes the snapshot once the entries since the last one outweigh it. Call it after the position is stored.
  Result<void> save_if_due();

 private:
  struct Live {
    Memory memory;
    ledger::Ledger ledger;
  };

  std::string snapshot_path() const;
  Result<void> resume(const Run& run, Auditor& auditor);
  Result<void> read_entries(Run& run, Auditor& auditor, Round& round, bool skips_damage);

  Options options_;
  std::string folder_;
  std::unique_ptr<Source> source_;  ///< The ledger reads documents through it.
  std::optional<Live> live_;
  std::uint64_t snapshot_due_ = 0;  ///< a size of the log
};

}  // namespace holdfast::verify
