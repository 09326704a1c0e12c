#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/note.h"
#include "base/result.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/formats/tree.h"
#include "audit/verify/source.h"

namespace holdfast::log_copy {

/// Reports how many of the tiles or entries are done.
using OnProgress = std::function<void(std::uint64_t done, std::uint64_t total)>;

/// The newest key that the log's own agreements name; nothing when it cannot be read. Whether the parties signed that
/// agreement is for verify to say: what it is good for is to notice damage.
std::optional<VerifierKey> pinned_key(verify::Source& source, const evidence::Checkpoint& checkpoint);

/// A log opened for reading, at the checkpoint of that moment.
struct Evidence {
  std::unique_ptr<verify::Source> source;
  std::string place;
  std::string note;  ///< the signed checkpoint
  evidence::Checkpoint checkpoint;
  std::optional<VerifierKey> key;  ///< that signed the checkpoint; nothing: none is known, so it was not checked
  bool pinned = false;             ///< `key` is only what the log says of itself

  /// Without `key`, the log's own agreements name it. Errors: corrupt "evidence.checkpoint.signature" when a key is
  /// known and has not signed the checkpoint.
  static Result<Evidence> read(std::unique_ptr<verify::Source> source, std::string place, std::optional<VerifierKey> key);
  /// not_found unless there is an entry `index`.
  Result<void> require(std::uint64_t index) const;
  /// Of its tree. Every tile is held up to the hash above it, and so to the checkpoint's root; one that does not lead
  /// there is an error, `forged`. Borrows this; not thread-safe.
  Result<evidence::HashReader> hashes() const;
  /// Entry `index`, held up to its hash; not_found beyond the checkpoint.
  Result<Bytes> entry(std::uint64_t index, const evidence::HashReader& hashes) const;
  /// Visits the entries from `begin` to before `end`, each checked against its hash, and fetches each bundle once.
  /// `part` is the checked private part. It is empty if the entry has none, or the source has no private parts.
  Result<void> visit_entries(std::uint64_t begin, std::uint64_t end, const evidence::HashReader& hashes,
                             const std::function<void(ByteView leaf, ByteView part)>& visit) const;
  /// corrupt "evidence.tile.forged": what lies at `path` is not what the checkpoint promises.
  std::unexpected<Error> forged(const std::string& path) const;
};

}  // namespace holdfast::log_copy
