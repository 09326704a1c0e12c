#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/chain.h"
#include "base/clock.h"
#include "base/note.h"
#include "base/result.h"
#include "base/signer.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/formats/entry.h"
#include "evidence/formats/pieces.h"
#include "evidence/formats/tile.h"
#include "storage/store.h"

namespace holdfast::evidence {

/// What an appended entry got; on disk when the caller sees it.
struct Appended {
  std::uint64_t index = 0;
  UnixMillis at = 0;
};

struct Append;
/// Where appended entries come back to. Called inside append() when the log is closed or too much waits.
using Returns = ChainReturns<Append>;

/// One entry on its way into the log, and then what became of it. Whoever appends it keeps it where it is, and leaves
/// it alone, until it comes back.
struct Append {
  Entry entry;
  Result<Appended> result;
  Append* next = nullptr;   ///< the next in a chain, there and back
  Returns* back = nullptr;  ///< the log's own note of where it goes back to
};

/// Sees every entry in order, at start (replay after the newest snapshot) and as they are appended, on the log's own
/// thread, before whoever appended is told. The fold over the log (ledger/) is one.
///
/// An entry is admitted and followed in one go, *before* the sync that makes it durable: so the next entry of the same
/// batch is admitted against a state that holds it. Nobody is told until the sync succeeded; if it fails, the log is
/// closed for good ("evidence.log.failed") and the server must restart, so a state ahead of the disk decides nothing.
class Follower {
 public:
  virtual ~Follower() = default;
  /// The last word, in log order, right before an entry gets its index: an error keeps it out of the log and goes to
  /// whoever appended. So no release slips in behind the restriction, adoption or spent limit that forbids it.
  virtual Result<void> admit(const Entry& entry) const = 0;
  /// An error when something that the entry names cannot be read: then a log does not open, and one that is open closes
  /// for good, rather than decide by a state that lacks it.
  virtual Result<void> follow(std::uint64_t index, const Entry& entry) = 0;
  /// True if the next entry keeps its private members out of its leaf.
  virtual bool splits_entries() const { return false; }
  /// The state after all entries followed so far. Commits wait for this call, so the encoding belongs in its result.
  virtual FrozenState snapshot() const = 0;
  /// Must fail if `pieces` does, and then leave the follower as it was. The log tries an older snapshot next, and at
  /// last replays from the first entry.
  virtual Result<void> restore(const PieceSource& pieces) = 0;
};

/// A state that is already in memory, offered in place of a snapshot. The log accepts it if its entry number `size - 1`
/// has the time `last_at`, and no snapshot is far ahead of it.
struct HeadStart {
  std::uint64_t size = 0;  ///< entries of this log that the state includes
  UnixMillis last_at = 0;
  std::function<void()> accept;  ///< makes it the follower's state
};

/// Was there no room for an entry just now?
inline bool is_busy(const Error& error) { return error.slug == "evidence.log.busy"; }
/// Did a write fail, after which the log takes nothing until a restart?
inline bool is_closed_for_good(const Error& error) { return error.slug == "evidence.log.failed"; }

struct LogOptions {
  std::uint64_t snapshot_every_entries = 65536;  ///< at least; a large state gets longer intervals
  std::size_t queue_entries_max = 65536;         ///< more waiting than that: unavailable, so that callers push back
  /// If at least as many wait, staging them is worth the wake-up of a second thread that syncs meanwhile.
  std::size_t second_thread_from = 1024;
  std::chrono::milliseconds lease_ttl{15000};
  /// Names this server to the lease. The same owner takes over at once from its own crashed self; another waits for
  /// the lease to run out. Empty: the log key's name.
  std::string owner;
  /// Called on the snapshot's thread. The log continues, but the next start replays more of it.
  std::function<void(const Error&)> on_snapshot_failure = {};
  /// For copying another log: entries keep their times and salts, and the stored checkpoints are not checked.
  bool is_import = false;
};

/// The evidence log over a Store: one writer (a lease), group commit, tiles, checkpoints. Thread-safe.
/// Durable first: an entry is in the journal and synced before its `done` is called; a checkpoint covers only such.
class Log {
 public:
  using Done = std::function<void(Result<Appended>)>;
  using DoneMany = std::function<void(std::vector<Result<Appended>>)>;

  /// Takes the lease, recovers (journal, tiles, newest snapshot into `follower`), proves the tree consistent with the
  /// last checkpoint signed; refuses to start otherwise ("evidence.rollback"). Borrows all but `key`.
  static Result<std::unique_ptr<Log>> open(storage::Store& store, Signer key, const Clock& clock, Follower& follower,
                                           LogOptions options = {}, std::optional<HeadStart> head_start = {});
  /// Would open() find the log whole, and the one that its newest checkpoint is signed over by `key`? Changes nothing
  /// but `follower`. Answers its number of entries. Errors: as open.
  static Result<std::uint64_t> examine(const storage::Store& store, const VerifierKey& key, Follower& follower);
  /// Has `follower` see a log that another server is writing, up to some recent entry. Answers how many it saw.
  static Result<std::uint64_t> read_prefix(const storage::Store& store, Follower& follower,
                                           std::optional<HeadStart> head_start = {});
  /// Stops taking entries, commits what waits, writes a snapshot if that is quick or due, releases the lease.
  virtual ~Log() = default;

  /// Queues a chain of entries (their `at` is set here, never before the entry ahead), and gives each back once it is
  /// on disk, or could not be. Each is admitted by itself: one that is refused does not keep the others out. One sync
  /// serves all that wait; idle, it is immediate. Allocates nothing. `back` must outlive what it waits for.
  /// Errors: what Follower::admit said; invalid ("evidence.entry.…": too large, not UTF-8, a number above 2^53);
  /// unavailable ("evidence.log.busy", "evidence.log.failed", "evidence.log.closed").
  virtual void append(Append* chain, Returns& back) = 0;
  /// The same for one entry; `done` is called where take_back() would be.
  void append(Entry entry, Done done);
  /// Several, in this order, one after the other in the log unless another's come between two syncs.
  void append_many(std::vector<Entry> entries, DoneMany done);
  /// Blocks. Not for event loops.
  Result<Appended> append_and_wait(Entry entry);

  virtual std::uint64_t size() const = 0;   ///< durable entries
  virtual std::size_t waiting() const = 0;  ///< entries that are appended and not yet back
  virtual const VerifierKey& key() const = 0;
  /// A signed note over the durable tree as of now (signed afresh only when it grew).
  /// Errors: those of the Signer and the store.
  virtual Result<std::string> checkpoint() = 0;
  /// The newest checkpoint if it covers `size` entries, else as checkpoint(). Callers that queue share one signature.
  virtual Result<std::string> checkpoint_covering(std::uint64_t size) = 0;
  /// Contents of a hash tile or bundle; not_found beyond the newest checkpoint handed out.
  virtual Result<Bytes> tile(const TileId& id) const = 0;
  /// The private parts of a bundle's entries, within the same bounds. Not for the public.
  virtual Result<Bytes> private_bundle(const TileId& id) const = 0;
  /// The exact leaf.
  Result<Bytes> entry(std::uint64_t index) const;
  /// The leaf with its private part. Not for the public.
  virtual Result<Bytes> record(std::uint64_t index) const = 0;
  /// The records from `from` up to before `to`, oldest first, until `visit` answers false.
  virtual Result<void> entries(std::uint64_t from, std::uint64_t to,
                               const std::function<Result<bool>(std::uint64_t index, ByteView entry)>& visit) const = 0;
  /// `.tlog-proof` for an entry, against a checkpoint of now.
  virtual Result<TlogProof> proof(std::uint64_t index) = 0;
  /// The hashes from an entry to the root of the tree of that size.
  virtual Result<std::vector<Hash>> inclusion(std::uint64_t index, std::uint64_t size) const = 0;
  /// The root hash of the first `size` entries.
  virtual Result<Hash> root(std::uint64_t size) const = 0;
  /// Consistency proof between two sizes.
  virtual Result<std::vector<Hash>> consistency(std::uint64_t old_size, std::uint64_t size) const = 0;
};

}  // namespace holdfast::evidence
