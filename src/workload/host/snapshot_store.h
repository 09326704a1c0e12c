// Where a gateway keeps the snapshots of a workload's data: in the trustee's store.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "protocol/snapshots.h"

namespace holdfast::workload {

using protocol::SnapshotDemand;
using protocol::SnapshotInfo;
using protocol::SnapshotResult;
using protocol::SnapshotTest;

using ByteSink = std::function<Result<void>(ByteView)>;

inline std::string volume_part(const std::string& volume) { return "volume/" + volume; }
/// Only a `files` volume has one (snapshots/file_index.h).
inline std::string index_part(const std::string& volume) { return "index/" + volume; }

/// `takeover --restore-ahead` writes frames, each with a 32-bit length: this title with the workload's name, the
/// snapshot's end in 64 bits, and the volumes. A volume is its name, its index and its archive. An empty frame ends
/// an index, an archive and the volumes.
inline constexpr const char* kAheadTitle = "holdfast volumes 1 ";

/// One attempt at a snapshot. `digests` are those of pieces, one after the other. Threads may write different parts at
/// the same time.
class SnapshotWriter {
 public:
  virtual ~SnapshotWriter() = default;
  /// Stores a piece unless the server has it, and appends its digest. A later attempt can still use it.
  virtual Result<void> stage(const std::string& part, Bytes piece, Bytes& digests) = 0;
  virtual Result<std::vector<bool>> find_missing(const std::string& part, ByteView digests) = 0;
  /// Replaces what an earlier call has set for this part.
  virtual Result<void> set_part(const std::string& part, Bytes digests) = 0;
  /// Takes over a part of the previous snapshot whose name identifies its content. False if there is none.
  virtual Result<bool> reuse(const std::string& part) = 0;
  /// Logs the result, and returns the snapshot's id.
  virtual Result<std::uint64_t> end(SnapshotResult result, const Hash& release) = 0;
};

struct PieceRange {
  std::uint64_t from = 0, to = 0;  ///< `to` is exclusive; 0 is the end of the part
};

/// All calls block. `list` and `read` also work before the instance's start is logged.
class SnapshotStore {
 public:
  virtual ~SnapshotStore() = default;
  /// The workload's snapshots from all machines, newest first.
  virtual Result<std::vector<SnapshotInfo>> list() = 0;
  /// The server authenticates each piece before `sink` gets it.
  virtual Result<void> read(std::uint64_t snapshot, const std::string& part, const ByteSink& sink,
                            PieceRange range = {}) = 0;
  /// `on_piece` sees each piece that is staged. With `is_urgent`, the server reuses pieces without checking them.
  virtual Result<std::unique_ptr<SnapshotWriter>> begin(ByteSink on_piece, bool is_urgent) = 0;
  /// Both return the entry's index.
  virtual Result<std::uint64_t> log_restored(std::uint64_t snapshot) = 0;
  virtual Result<std::uint64_t> log_load(const std::string& machine, const Hash& digest) = 0;
  virtual Result<void> log_tested(const SnapshotTest& test) = 0;
  virtual Result<void> log_rehearsed(const protocol::RehearsalEnd& end) = 0;
  /// The entry that has logged this instance's start.
  virtual std::uint64_t instance() const = 0;
  /// The server ends the instances of the former machines, and counts their volumes as replaced at instance().
  virtual Result<void> claim(const protocol::VolumeClaim& claim) = 0;
  /// All that the server knows of the workload's snapshots and machines.
  virtual Result<protocol::SnapshotList> overview() = 0;
  /// The entry of the last restore or move that replaced this machine's volumes, or 0.
  virtual Result<std::uint64_t> replaced_at(const std::string& machine) = 0;
  /// The highest notice that the workload's party has acknowledged.
  virtual Result<std::uint64_t> last_acknowledged() { return 0U; }
  /// After a handover: true if the successor has restored this final snapshot, and asks for its volumes' deletion.
  virtual Result<bool> is_deletion_asked(std::uint64_t snapshot) = 0;
  virtual Result<void> report_deleted(std::uint64_t snapshot) = 0;
};

}  // namespace holdfast::workload
