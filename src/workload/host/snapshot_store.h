// Where a gateway keeps the snapshots of a workload's data: in the trustee's store.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"

namespace holdfast::workload {

/// What the server asks of an instance.
enum class SnapshotDemand : std::uint8_t {
  off,   ///< The agreement has no snapshots for this workload.
  none,  ///< Nothing is due. Writers that were stopped for a handover start again.
  due,
  final,   ///< A handover waits: close the ports, stop the writers, and take the last snapshot.
  frozen,  ///< The last snapshot is stored, and the writers must stay stopped.
};

using ByteSink = std::function<Result<void>(ByteView)>;

/// One stream of a snapshot.
struct SnapshotPart {
  std::string name;  ///< "volume/NAME", "image/HEX" or "secrets"
  /// Writes the stream. The unchanged files of an uncompressed tar archive are not stored again, if their order stays.
  std::function<Result<void>(const ByteSink&)> write;
  bool is_constant = false;  ///< The name identifies the content, so a part of the previous snapshot is reused.
};

struct SnapshotInfo {
  std::uint64_t id = 0;  ///< the index of its workload.saved
  UnixMillis at = 0;
  std::string machine;
  std::uint32_t version = 0;  ///< of the release
  bool is_final = false, is_restored = false;
  bool is_machine_running = false;
  std::vector<std::string> parts;
};

/// All calls block. `list` and `read` also work before the instance's start is logged.
class SnapshotStore {
 public:
  virtual ~SnapshotStore() = default;
  /// The workload's snapshots from all machines, newest first.
  virtual Result<std::vector<SnapshotInfo>> list() = 0;
  /// The server authenticates each piece before `sink` gets it.
  virtual Result<void> read(std::uint64_t snapshot, const std::string& part, const ByteSink& sink) = 0;
  /// Writes the parts in order, and returns the snapshot's id. A failure is logged, and keeps the earlier snapshots.
  virtual Result<std::uint64_t> save(const std::vector<SnapshotPart>& parts, bool is_final) = 0;
  virtual Result<void> log_restored(std::uint64_t snapshot) = 0;
  /// After a handover: true if the successor has restored this final snapshot, and asks for its volumes' deletion.
  virtual Result<bool> is_deletion_asked(std::uint64_t snapshot) = 0;
  virtual Result<void> report_deleted(std::uint64_t snapshot) = 0;
};

}  // namespace holdfast::workload
