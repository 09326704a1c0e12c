#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"

namespace holdfast::protocol {

/// What the server asks of an instance.
enum class SnapshotDemand : std::uint8_t {
  off,   ///< The agreement has no snapshots for this workload.
  none,  ///< Nothing is due. Writers that were stopped for a handover start again.
  due,
  test,
  final,   ///< A handover waits: close the ports, stop the writers, and take the last snapshot.
  frozen,  ///< The last snapshot is stored, and the writers must stay stopped.
};
BOOST_DESCRIBE_ENUM(SnapshotDemand, off, none, due, test, final, frozen)

/// The trustee's programs read this too, so the manual fixes its members' names.
struct SnapshotInfo {
  std::uint64_t snapshot = 0;  ///< the index of its workload.saved
  std::string at;              ///< RFC 3339
  std::string machine;
  std::uint32_t version = 0;  ///< of the release
  std::uint64_t size_bytes = 0;
  bool final = false;
  bool marked = false;       ///< It may be inconsistent.
  bool handed_over = false;  ///< It is a final snapshot of the previous trustee.
  bool restored = false, machine_running = false;
  std::vector<std::string> gaps, parts;
};
BOOST_DESCRIBE_STRUCT(SnapshotInfo, (),
                      (snapshot, at, machine, version, size_bytes, final, marked, handed_over, restored,
                       machine_running, gaps, parts))

struct SnapshotList {
  std::vector<SnapshotInfo> snapshots;            ///< newest first
  std::uint64_t logged = 0;                       ///< the last one in the log, which may have expired
  std::map<std::string, std::uint64_t> replaced;  ///< by machine, the last restore or move that replaced its volumes
  std::uint64_t acknowledged = 0;                 ///< the highest notice that the mirror has acknowledged
  std::uint64_t generation = 0;                   ///< counts the mirror's writes
  std::vector<std::string> running;               ///< the machines whose gateways are in contact
  std::map<std::string, std::string> mounts;      ///< by machine, the mount point of its current volumes
};
BOOST_DESCRIBE_STRUCT(SnapshotList, (), (snapshots, logged, replaced, acknowledged, generation, running, mounts))

/// The positions in a batch whose bytes the server lacks. The batch is accepted only if there are none.
struct NeededPieces {
  std::vector<std::size_t> needed;
};
BOOST_DESCRIBE_STRUCT(NeededPieces, (), (needed))

enum class SnapshotResult : std::uint8_t {
  saved,
  final,   ///< It is the last one before a handover.
  marked,  ///< It is kept, but does not count as good.
  failed,
};
BOOST_DESCRIBE_ENUM(SnapshotResult, saved, final, marked, failed)

struct SnapshotEnd {
  SnapshotResult result = SnapshotResult::failed;
  std::uint64_t batches = 0;
  Hash serving;  ///< the release whose data it has
};
BOOST_DESCRIBE_STRUCT(SnapshotEnd, (), (result, batches, serving))

struct SnapshotRestored {
  std::uint64_t restored = 0;
};
BOOST_DESCRIBE_STRUCT(SnapshotRestored, (), (restored))

struct SnapshotTest {
  std::uint64_t snapshot = 0;
  std::string result;  ///< "passed", "failed" or "skipped"
  std::vector<std::string> untested;
  bool is_proven = false;  ///< The restored data equals what was saved, and the snapshot has no gap.
};
BOOST_DESCRIBE_STRUCT(SnapshotTest, (), (snapshot, result, untested, is_proven))

/// As in the entry workload.rehearsed.
struct RehearsalEnd {
  std::uint32_t version = 0;
  std::string result, step;
};
BOOST_DESCRIBE_STRUCT(RehearsalEnd, (), (version, result, step))

/// A gateway under runc sends it before its containers start.
struct VolumeClaim {
  std::string mount;                ///< the mount point of the volumes' file system
  std::vector<std::string> former;  ///< the machines from which the volumes have come
};
BOOST_DESCRIBE_STRUCT(VolumeClaim, (), (mount, former))

using SnapshotReport = std::variant<SnapshotEnd, SnapshotRestored, SnapshotTest, VolumeClaim, RehearsalEnd>;

/// Of the volumes of a final snapshot, after a handover.
struct Deletion {
  bool asked = false, deleted = false;
};
BOOST_DESCRIBE_STRUCT(Deletion, (), (asked, deleted))

}  // namespace holdfast::protocol
