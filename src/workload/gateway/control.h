// What a gateway asks of the Holdfast server.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "protocol/gateway.h"
#include "workload/filter/allowances.h"
#include "workload/gateway/loop.h"
#include "workload/host/output_request.h"
#include "workload/host/snapshot_store.h"
#include "workload/sandbox/container_state.h"

namespace holdfast::workload {

class ServerLink;

using protocol::EndpointRule;
using protocol::Policy;
using protocol::Report;
using protocol::StaffPasses;
using protocol::Totals;

struct ReserveCall : protocol::ReserveRequest {
  bool connects = false;
};

/// The server's side of one instance. All calls except `reserve` and `sign_in` block, and several threads make them at
/// once.
class Control {
 public:
  virtual ~Control() = default;
  /// Logs a start. The other calls are about the instance of the last start.
  virtual Result<void> start() = 0;
  /// True if the server has refused a reservation since the last start, because a newer release is in force.
  virtual bool is_start_awaited() const = 0;
  /// Logs a start of the release in force, while that is still being prepared.
  virtual Result<void> start_early() = 0;
  /// Adds the machine's name and what is prepared to `state`, which the server keeps for `workload list`.
  virtual Result<Policy> policy(protocol::InstanceState state) = 0;
  /// Completes one of a policy's reads.
  virtual Result<void> deliver(const std::string& read, const Result<std::string>& output) = 0;
  /// Returns once the entry is on disk. A new connection waits for it, so it runs on the gateway's loop.
  virtual Async<Result<Grant>> reserve(ServerLink& server, const ReserveCall& call) = 0;
  /// Uses a link up, and returns once the sign-in is on disk.
  virtual Async<Result<void>> sign_in(ServerLink& server, const protocol::SignIn& call) = 0;
  /// Succeeds only if this entry records a command on this machine with this commitment.
  virtual Result<void> check_command_logged(std::uint64_t entry, const Hash& digest) = 0;
  virtual Result<void> report(const Report& report) = 0;
  virtual Result<void> stop() = 0;
  virtual SnapshotStore& snapshots() = 0;
};

}  // namespace holdfast::workload
