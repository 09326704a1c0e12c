#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

/// What the volumes hold. It is stored with them before each step, so that a killed gateway can continue.
struct VolumeState {
  enum class Phase : std::uint8_t {
    unknown,   ///< No state is stored.
    starting,  ///< The workload has not started completely on these volumes yet.
    serving,
    loading,   ///< A restore or a load writes to `volumes`. After an interruption, they are discarded.
    checking,  ///< The data is restored, and the `ready` commands have not passed yet.
    freezing,  ///< A handover waits for the last snapshot.
    frozen,    ///< `volumes` have not changed since the snapshot `last`.
  };
  Phase phase = Phase::unknown;
  std::uint64_t restored = 0, last = 0;  ///< snapshots; 0: none
  std::set<std::string> volumes{}, finished_jobs{};
  /// The entry at which these volumes were last known to be current. A later restore elsewhere has replaced them.
  std::uint64_t confirmed = 0;
  std::optional<sealed::WorkloadSpec> applied{};   ///< the release that uses the volumes
  std::optional<sealed::WorkloadSpec> replaced{};  ///< In a cluster, it serves too until `applied` is ready.
  std::string saved_before{};                      ///< the next release's hash, once its snapshot has been attempted
  /// The options of `--load` by their volumes, if the data stems from them and not from a snapshot.
  std::map<std::string, std::string> loaded{};
  bool is_rolled_back = false;  ///< `checking` has begun because the disk is older than an erasure, without a restore.
  std::string machine{};        ///< the last one that has started on these volumes; empty before 0.8.0
  std::set<std::string> former{};  ///< the machines before it, until the server knows of the move
  std::uint64_t moved = 0;         ///< the entry at which the volumes came to `machine` from another one
  bool operator==(const VolumeState&) const = default;

  /// Those of `applied`, and the others of `replaced`.
  std::vector<sealed::VolumeSpec> saved_volumes() const;
  std::set<std::string> containers_for_saving() const;

  bool is_restoring() const { return phase == Phase::loading || phase == Phase::checking; }
  bool is_handing_over() const { return phase == Phase::freezing || phase == Phase::frozen; }
  std::string encode() const;
  /// An empty text is the unknown phase. Errors: corrupt "workload.volumes.state".
  static Result<VolumeState> parse(const std::string& text);
};

}  // namespace holdfast::workload
